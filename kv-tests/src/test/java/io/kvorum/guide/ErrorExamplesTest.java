// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.Commit;
import io.kvorum.api.ConflictException;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.KvNode;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The examples of what callers do about errors, with every error there is. */
class ErrorExamplesTest {

  private static final Duration LATER = Duration.ofMillis(20);
  private static final RequestId ID = new RequestId(1, 2);
  private static final Commit COMMIT = new Commit(7, new LogPosition(1, 2));

  @Test
  void callersTellErrorsApart() {
    byte[] key = "k".getBytes(UTF_8);
    RuntimeException unknown = new OutcomeUnknownException("late", ID, null);
    assertThat(
            List.of(
                write(() -> COMMIT),
                write(new OverloadedException("full", LATER)),
                write(new DiskFullException("full", LATER)),
                write(new UnavailableException("no leader", null)),
                write(new WriteConflictException(ConflictKind.READ, key)),
                write(new KeyLockedException(key)),
                write(unknown),
                write(new InvalidArgumentException("key is empty")),
                write(new StoreFailedException("disk", null)),
                write(new StoreCorruptException("checksum", null))))
        .containsExactly(
            "committed at 7",
            "wait PT0.02S",
            "wait PT0.02S",
            "wait PT0.5S",
            "read again",
            "read again",
            "committed at 7, as it turns out",
            "never: key is empty",
            "never: disk",
            "never: checksum");
  }

  private static String write(RuntimeException error) {
    return write(() -> {
      throw error;
    });
  }

  private static String write(Supplier<Commit> put) {
    ReplicatedKv kv =
        stub(ReplicatedKv.class, "outcomeOf", put, () -> new RequestOutcome.Committed(COMMIT));
    byte[] key = {1};
    byte[] value = {2};
    // javadoc: KvException
    try {
      return "committed at " + kv.put(key, value).timestamp();
    } catch (TryLaterException e) { // no leader, too much in flight, or a full disk
      return "wait " + e.retryAfter();
    } catch (ConflictException e) { // others were faster
      return "read again";
    } catch (OutcomeUnknownException e) { // it may be committed: asking settles it
      RequestOutcome outcome = kv.outcomeOf(e.requestId().orElseThrow());
      if (outcome instanceof RequestOutcome.Committed done) {
        return "committed at " + done.commit().timestamp() + ", as it turns out";
      }
      return outcome instanceof RequestOutcome.Forgotten ? "it is too late to know" : "again";
    } catch (InvalidArgumentException | StoreFailedException e) { // a limit; a broken replica
      return "never: " + e.getMessage();
    }
    // javadoc ends
  }

  /** A program of the first release, which knows no type above these, goes the same ways. */
  @Test
  void theTypesThatWereThereFirstAreCaughtAsBefore() {
    byte[] key = "k".getBytes(UTF_8);
    assertThat(
            List.of(
                wait(new UnavailableException("no leader", null)),
                wait(new OverloadedException("full", LATER)),
                wait(new DiskFullException("full", LATER)),
                wait(new UpgradeIncompleteException("old", List.of("n3"))),
                conflict(new WriteConflictException(ConflictKind.READ, key)),
                conflict(new KeyLockedException(key)),
                conflict(new LockLostException("orders", key))))
        .containsExactly(
            "again, here or at another replica",
            "wait PT0.02S",
            "wait longer than PT0.02S",
            "upgrade [n3]",
            "read again",
            "again, when it has ended",
            "stop, the lock has another holder");
  }

  private static String wait(RuntimeException error) {
    ReplicatedKv kv = failing(error);
    byte[] key = {1};
    byte[] value = {2};
    // javadoc: TryLaterException
    try {
      return "committed at " + kv.put(key, value).timestamp();
    } catch (UnavailableException e) { // no leader, or no majority
      return "again, here or at another replica";
    } catch (OverloadedException e) { // too much is in flight on this node
      return "wait " + e.retryAfter();
    } catch (DiskFullException e) { // an operator must free space
      return "wait longer than " + e.retryAfter();
    } catch (UpgradeIncompleteException e) { // a new feature, and old replicas in the group
      return "upgrade " + e.members();
    }
    // javadoc ends
  }

  private static String conflict(RuntimeException error) {
    ReplicatedKv kv = failing(error);
    byte[] key = {1};
    byte[] value = {2};
    // javadoc: ConflictException
    try {
      return "committed at " + kv.put(key, value).timestamp();
    } catch (WriteConflictException e) { // e.key() has changed
      return "read again";
    } catch (KeyLockedException e) { // a prepared transaction holds e.key()
      return "again, when it has ended";
    } catch (LockLostException e) { // of a store that is guarded by a lock
      return "stop, the lock has another holder";
    }
    // javadoc ends
  }

  private static ReplicatedKv failing(RuntimeException error) {
    return stub(
        ReplicatedKv.class,
        "",
        () -> {
          throw error;
        },
        () -> COMMIT);
  }

  @Test
  void outcomesAreTold() {
    assertThat(told(new RequestOutcome.Committed(COMMIT))).isEqualTo("committed at 7");
    assertThat(told(new RequestOutcome.NeverApplied())).isEqualTo("write it again");
    assertThat(told(new RequestOutcome.Forgotten())).isEqualTo("it is too late to know");
    assertThatThrownBy(() -> told(new RequestOutcome.Refused(new KeyLockedException(new byte[1]))))
        .isInstanceOf(KeyLockedException.class);
  }

  @Test
  void theRecipeOfTheGuidesTakesNoDoubtForAnAnswer() {
    OutcomeUnknownException doubt = new OutcomeUnknownException("late", ID, null);
    assertThat(wasCommitted(doubt, () -> new RequestOutcome.Committed(COMMIT))).isTrue();
    assertThat(wasCommitted(doubt, RequestOutcome.NeverApplied::new)).isFalse();
    assertThatThrownBy(() -> wasCommitted(doubt, RequestOutcome.Forgotten::new)).isSameAs(doubt);
    Supplier<RequestOutcome> outage =
        () -> {
          throw new UnavailableException("no leader", null);
        };
    assertThatThrownBy(() -> wasCommitted(doubt, outage)).isSameAs(doubt);
    OutcomeUnknownException unnamed = new OutcomeUnknownException("of several commits", null);
    assertThatThrownBy(() -> wasCommitted(unnamed, outage)).isSameAs(unnamed);
  }

  private static boolean wasCommitted(
      OutcomeUnknownException doubt, Supplier<RequestOutcome> outcome) {
    return new WritesGuide(stub(ReplicatedKv.class, "outcomeOf", () -> COMMIT, outcome))
        .wasCommitted(doubt);
  }

  private static String told(RequestOutcome given) {
    ReplicatedKv kv = stub(ReplicatedKv.class, "outcomeOf", () -> COMMIT, () -> given);
    String text = ID.toString();
    // javadoc: RequestOutcome
    RequestId id = RequestId.parse(text); // as OutcomeUnknownException.requestId() prints it
    RequestOutcome outcome = kv.outcomeOf(id);
    return switch (outcome) {
      case RequestOutcome.Committed done -> "committed at " + done.commit().timestamp();
      case RequestOutcome.Refused refused -> throw refused.reason();
      case RequestOutcome.NeverApplied _ -> "write it again";
      case RequestOutcome.Forgotten _ -> "it is too late to know";
    };
    // javadoc ends
  }

  @Test
  void startsFail() {
    assertThat(
            List.of(
                start(new StoreLockedException("n1 is open", null)),
                start(new AddressInUseException("port 7101 is taken", null)),
                start(new StoreCorruptException("checksum", null))))
        .containsExactly(
            "stop the other one first: n1 is open",
            "give it another address: port 7101 is taken",
            "move the directory away, the other replicas have it: checksum");
  }

  private static String start(RuntimeException error) {
    KvNode.Builder builder =
        stub(
            KvNode.Builder.class,
            "",
            () -> {
              throw error;
            },
            () -> "");
    // javadoc: StoreLockedException
    try (KvNode node = builder.start()) {
      return node.id() + " runs";
    } catch (StoreLockedException e) {
      return "stop the other one first: " + e.getMessage();
    } catch (AddressInUseException e) {
      return "give it another address: " + e.getMessage();
    } catch (StoreCorruptException e) {
      return "move the directory away, the other replicas have it: " + e.getMessage();
    }
    // javadoc ends
  }

  /** One whose methods answer alike, but for one of them. */
  private static <T> T stub(
      Class<T> type, String otherMethod, Supplier<?> answer, Supplier<?> otherAnswer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                (method.getName().equals(otherMethod) ? otherAnswer : answer).get()));
  }
}
