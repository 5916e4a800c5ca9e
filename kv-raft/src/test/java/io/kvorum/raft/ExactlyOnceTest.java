// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.Counter;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.RequestId;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.FaultyRoute.Fault;
import io.kvorum.rules.ShortTimeout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lost answers, on one replica, and what the caller and outcomeOf say of them. */
@Timeout(60)
@Tag("slow")
class ExactlyOnceTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] VALUE = "v".getBytes(UTF_8);

  private static final RequestOutcome NEVER = new RequestOutcome.NeverApplied();
  private static final RequestOutcome FORGOTTEN = new RequestOutcome.Forgotten();

  @TempDir Path dir;
  private final FaultyRoute route = new FaultyRoute();

  private KvNode start() {
    return start(Duration.ofHours(1));
  }

  private KvNode start(Duration sessions) {
    KvNode node = new NodeBuilder().route(route).dataDir(dir).outcomeTimeToLive(sessions).start();
    // The group raises its level by itself: that entry is not to meet a fault.
    Awaitility.await().until(() -> node.featureLevel() == FeatureLevel.NEWEST);
    return node;
  }

  @Test
  void aWriteWhoseAnswersAreLostIsCarriedOutOnceAndReturnsItsFirstOutcome() {
    try (KvNode node = start()) {
      Commit earlier = node.kv().put("other".getBytes(UTF_8), VALUE);
      route.next(3, Fault.ANSWER_LOST);
      Commit commit = node.kv().put(KEY, VALUE);
      assertThat(route.left()).isZero();
      assertThat(Versions.of(node.store(), KEY)).containsExactly(commit.timestamp());
      assertThat(commit.position().index()).isEqualTo(earlier.position().index() + 1);
      assertThat(node.appliedPosition().index()).isEqualTo(commit.position().index() + 3);
      assertThat(node.kv().delete(KEY).position().index()).isEqualTo(commit.position().index() + 4);
    }
  }

  @Test
  void anUpdateWhoseAnswersAreLostIsAppliedOnceAndReturnsItsFirstResult() {
    try (KvNode node = start()) {
      Counter counter = node.kv().counter("count");
      route.next(3, Fault.ANSWER_LOST);
      assertThat(counter.add(5)).isEqualTo(5);
      route.next(3, Fault.ANSWER_LOST);
      assertThat(node.kv().update(Update.putIfAbsent(KEY, VALUE)).isApplied()).isTrue();
      assertThat(route.left()).isZero();
      assertThat(counter.get()).isEqualTo(5);
      assertThat(route.seen)
          .noneMatch(request ->
              request instanceof Request.Once once && once.request() instanceof Request.OnePhase);

      route.withoutSessions = true; // the control
      route.next(3, Fault.ANSWER_LOST);
      assertThat(counter.add(5)).isEqualTo(25);
    }
  }

  @Test
  void anUpdateInDoubtIsCommittedOnlyIfItsConditionHeld() {
    try (KvNode node = start()) {
      var _ = node.kv().put("other".getBytes(UTF_8), VALUE);
      List<RequestOutcome> outcomes = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        route.next(1, Fault.UNDER_WAY);
        RequestId id =
            inDoubt(() ->
                node.kv()
                    .withTimeout(Duration.ofSeconds(2))
                    .update(Update.putIfAbsent(KEY, VALUE)));
        route.arrive().forEach(CompletableFuture::join);
        outcomes.add(node.kv().outcomeOf(id));
      }

      assertThat(outcomes.get(0)).isInstanceOf(RequestOutcome.Committed.class);
      assertThat(outcomes.get(1)).isEqualTo(NEVER);
    }
  }

  @Test
  void anUpdateWaitsForAKeyThatAPreparedTransactionLocks() {
    try (KvNode node = start()) {
      long now = node.kv().put("other".getBytes(UTF_8), VALUE).timestamp();
      TransactionId id = new TransactionId(0, 1);
      List<Mutation> put = List.of(Mutation.put(KEY, Codec.int64().encode(40L)));
      route.carryOut(
          new Request.Prepare(id, new TransactionRequest(now, put, List.of(), List.of()), 600_000));
      Counter counter = node.kv().withTimeout(Duration.ofSeconds(50)).counter("k");

      CompletableFuture<Long> later = counter.addAsync(1);
      Awaitility.await().until(() -> node.statistics().transactions().conflicts() > 0);
      route.carryOut(new Request.Commit(id));

      assertThat(later.join()).isEqualTo(41);
    }
  }

  /* The outcome of its first step would say that the prefix is deleted. */
  @Test
  void aPrefixDeleteOverTwoGroupsNamesNoRequestWhenItEndsInDoubt() {
    AtomicInteger groups = new AtomicInteger();
    try (KvNode node =
        new NodeBuilder()
            .route(real -> groups.getAndIncrement() == 0 ? route.apply(real) : real)
            .dataDir(dir)
            .start()) {
      Duration patience = Duration.ofSeconds(30);
      byte[] moved = "kz".getBytes(UTF_8);
      node.groups().route(Routes.all(KvGroups.FIRST));
      String members = node.id() + "=" + node.members().values().iterator().next().address();
      var _ = node.groups().add("second", members).awaitLeader(patience);
      node.groups().move(KeyRange.from(moved), "second", patience);
      var _ = node.kv().put(moved, VALUE);

      route.next(1, Fault.ANSWER_HANGS);
      OutcomeUnknownException unknown =
          catchThrowableOfType(
              OutcomeUnknownException.class,
              () -> node.kv().withTimeout(Duration.ofSeconds(2)).deletePrefix(KEY));

      assertThat(unknown.requestId()).isEmpty();
      assertThat(unknown).hasMessageEndingWith("repeat the delete");
      assertThat(node.kv().get(moved)).isEqualTo(VALUE);
    }
  }

  /** The control: the same without sessions must be seen to write twice. */
  @Test
  void withoutSessionsTheSameWriteIsCarriedOutForEveryLostAnswer() {
    try (KvNode node = start()) {
      route.withoutSessions = true;
      route.next(3, Fault.ANSWER_LOST);
      var _ = node.kv().put(KEY, VALUE);
      assertThat(Versions.of(node.store(), KEY)).hasSize(4);
    }
  }

  @Test
  void aTransactionWhoseAnswersAreLostCountsOnce() {
    try (KvNode node = start()) {
      route.next(3, Fault.ANSWER_LOST);
      assertThat(count(node)).isEqualTo(1);
      assertThat(node.kv().get(KEY)).isEqualTo(new byte[] {1});
    }
  }

  @Test
  void withoutSessionsATransactionConflictsWithItselfAndCountsTwice() {
    try (KvNode node = start()) {
      route.withoutSessions = true;
      route.next(1, Fault.ANSWER_LOST);
      assertThat(count(node)).isEqualTo(2);
      assertThat(node.kv().get(KEY)).isEqualTo(new byte[] {2});
    }
  }

  /** Counts a byte up; how often the body ran. */
  private static int count(KvNode node) {
    AtomicInteger runs = new AtomicInteger();
    boolean _ =
        node.kv()
            .transact(transaction -> {
              runs.incrementAndGet();
              byte[] found = transaction.get(KEY);
              byte next = (byte) (found == null ? 1 : found[0] + 1);
              transaction.put(KEY, new byte[] {next});
              return true;
            });
    return runs.get();
  }

  @Test
  void anIdleNodeHasNoSessionAndEachWriteIsOneEntry() {
    try (KvNode node = start()) {
      assertThat(node.kv().get(KEY)).isNull();
      assertThat(route.seen)
          .hasOnlyElementsOfTypes(Request.BeginHistory.class, Request.RaiseLevel.class);
      route.seen.clear();
      Commit first = node.kv().put(KEY, VALUE);
      Commit second = node.kv().put(KEY, VALUE);
      assertThat(second.position().index()).isEqualTo(first.position().index() + 1);
      assertThat(route.seen).hasSize(3).first().isInstanceOf(Request.OpenSession.class);
    }
    assertThat(route.seen).hasSize(4).last().isInstanceOf(Request.CloseSession.class);
  }

  @Test
  void aWriteInDoubtThatCommittedIsToldSoAlsoAfterTheRestartOfItsNode() {
    RequestId id;
    RequestOutcome outcome;
    try (KvNode node = start()) {
      id = putInDoubt(node, Integer.MAX_VALUE, Fault.ANSWER_LOST);
      route.next(0, Fault.NONE);
      outcome = node.kv().outcomeOf(id);
      assertThat(outcome).isInstanceOf(RequestOutcome.Committed.class);
      Commit commit = ((RequestOutcome.Committed) outcome).commit();
      assertThat(Versions.of(node.store(), KEY)).containsExactly(commit.timestamp());
      Commit later = node.kv().put(KEY, VALUE);
      assertThat(later.position().index()).isGreaterThan(commit.position().index());
    }
    try (KvNode node = start()) {
      assertThat(node.kv().outcomeOf(RequestId.parse(id.toString()))).isEqualTo(outcome);
      assertThat(node.kv().outcomeOfAsync(id).join()).isEqualTo(outcome);
      assertThat(Versions.of(node.store(), KEY)).hasSize(2);
    }
  }

  @Test
  void aWriteInDoubtThatWasRefusedIsToldWithItsReason() {
    try (KvNode node = start()) {
      AtomicInteger others = new AtomicInteger();
      RequestId id =
          timedOut(timeout ->
              node.kv()
                  .withTimeout(timeout)
                  .transact(transaction -> {
                    route.next(0, Fault.NONE);
                    others.incrementAndGet();
                    var _ = transaction.get(KEY);
                    var other = CompletableFuture.supplyAsync(() -> node.kv().put(KEY, VALUE));
                    var _ = other.join();
                    transaction.put(KEY, VALUE);
                    route.next(Integer.MAX_VALUE, Fault.ANSWER_LOST);
                    return true;
                  }));
      route.next(0, Fault.NONE);
      RequestOutcome outcome = node.kv().outcomeOf(id);
      assertThat(outcome).isInstanceOf(RequestOutcome.Refused.class);
      assertThat(((RequestOutcome.Refused) outcome).reason())
          .isInstanceOf(WriteConflictException.class);
      assertThat(Versions.of(node.store(), KEY)).hasSize(others.get());
    }
  }

  @Test
  void aWriteThatArrivesAfterItWasToldToBeNeverAppliedIsNotApplied() {
    try (KvNode node = start()) {
      RequestId id = putInDoubt(node, 1, Fault.UNDER_WAY);
      assertThat(node.kv().outcomeOf(id)).isEqualTo(NEVER);
      route.arrive().forEach(CompletableFuture::join);
      assertThat(node.kv().get(KEY)).isNull();
      assertThat(node.kv().outcomeOf(id)).isEqualTo(NEVER);
    }
  }

  @Test
  void aWriteThatArrivesBeforeItIsAskedForIsCommitted() {
    try (KvNode node = start()) {
      RequestId id = putInDoubt(node, 1, Fault.UNDER_WAY);
      // Later writes of the session go past it and do not give it up.
      for (int i = 0; i < 20; i++) {
        var _ = node.kv().put("other".getBytes(UTF_8), VALUE);
      }
      route.arrive().forEach(CompletableFuture::join);
      assertThat(node.kv().outcomeOf(id)).isInstanceOf(RequestOutcome.Committed.class);
      assertThat(node.kv().get(KEY)).isEqualTo(VALUE);
    }
  }

  /**
   * The newest snapshot of a quiet group is old, and an entry is to bring a newer one before the
   * transaction runs. What becomes of that entry is not the outcome of the transaction.
   */
  @Test
  void aTransactionThatWasNeverProposedHasNoOutcomeInDoubt() {
    try (KvNode node = start()) {
      long first = node.kv().put(KEY, VALUE).timestamp();
      Awaitility.await().until(() -> System.currentTimeMillis() > (first >>> 16) + 3_000);
      route.next(1, Fault.UNDER_WAY);
      assertThat(
              ShortTimeout.failure(
                  timeout ->
                      node.kv()
                          .withTimeout(timeout)
                          .transact(tx -> {
                            tx.put(KEY, KEY, tx.readTimestamp() + (2_000L << 16));
                            return true;
                          }),
                  thrown -> route.left() == 0))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("nothing was written");
      assertThat(route.left()).isZero();
    }
  }

  @Test
  void aSessionThatEndedBeforeAWriteIsReplacedAndTheWriteIsCarriedOutOnce() {
    try (KvNode node = start()) {
      Commit first = node.kv().put(KEY, VALUE);
      AtomicInteger closes = new AtomicInteger();
      route.beforeWrite =
          once -> {
            if (closes.getAndIncrement() == 0) {
              route.carryOut(new Request.CloseSession(once.session()));
            }
          };
      Commit second = node.kv().put(KEY, VALUE);
      assertThat(Versions.of(node.store(), KEY))
          .containsExactly(second.timestamp(), first.timestamp());
    }
  }

  @Test
  void aWriteWhoseSessionEndedWhileItWasInDoubtIsNotCarriedOutAgain() {
    try (KvNode node = start()) {
      AtomicInteger attempts = new AtomicInteger();
      route.beforeWrite =
          once -> {
            if (attempts.getAndIncrement() == 1) {
              route.carryOut(new Request.CloseSession(once.session()));
            }
          };
      route.next(1, Fault.ANSWER_LOST);
      RequestId id = inDoubt(() -> node.kv().put(KEY, VALUE));
      assertThat(attempts).hasValue(2);
      assertThat(Versions.of(node.store(), KEY)).hasSize(1);
      assertThat(node.kv().outcomeOf(id)).isEqualTo(FORGOTTEN);
      var _ = node.kv().put(KEY, VALUE);
      assertThat(Versions.of(node.store(), KEY)).hasSize(2);
    }
  }

  @Test
  void anOutcomeIsForgottenWhenTheSessionHasExpiredByTheTimeOfTheLog() {
    RequestId id;
    try (KvNode node = start(Duration.ofSeconds(4))) {
      id = putInDoubt(node, Integer.MAX_VALUE, Fault.ANSWER_LOST);
    }
    route.next(0, Fault.NONE);
    try (KvNode node = start(Duration.ofSeconds(1))) {
      Awaitility.await()
          .untilAsserted(() -> {
            var _ = node.kv().put("clock".getBytes(UTF_8), VALUE);
            assertThat(node.kv().outcomeOf(id)).isEqualTo(FORGOTTEN);
          });
      assertThat(Versions.of(node.store(), KEY)).hasSize(1);
    }
  }

  @Test
  void aQuestionForAWriteThatCannotBeIsRefused() {
    try (KvNode node = start()) {
      assertThat(node.kv().outcomeOf(new RequestId(1, 1))).isEqualTo(FORGOTTEN);
      RequestId id = putInDoubt(node, 1, Fault.UNDER_WAY);
      RequestId far = new RequestId(id.session(), 1_000_000);
      assertThatThrownBy(() -> node.kv().outcomeOf(far))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("1000000");
    }
  }

  @Test
  void aWaitThatIsInterruptedNamesTheWrite() throws Exception {
    try (KvNode node = start()) {
      route.next(1, Fault.UNDER_WAY);
      CompletableFuture<RequestId> id = new CompletableFuture<>();
      Thread writer = new Thread(() -> id.complete(inDoubt(() -> node.kv().put(KEY, VALUE))));
      writer.start();
      Awaitility.await().until(() -> route.left() == 0);
      writer.interrupt();
      writer.join();
      assertThat(node.kv().outcomeOf(id.join())).isEqualTo(NEVER);
    }
  }

  private RequestId putInDoubt(KvNode node, int times, Fault fault) {
    return timedOut(timeout -> {
      route.next(times, fault);
      node.kv().withTimeout(timeout).put(KEY, VALUE);
    });
  }

  /* A write whose time is over before it is proposed is not in doubt. */
  private static RequestId timedOut(Consumer<Duration> write) {
    Throwable thrown = ShortTimeout.failure(write, e -> !(e instanceof UnavailableException));
    assertThat(thrown).isInstanceOf(OutcomeUnknownException.class);
    return ((OutcomeUnknownException) thrown).requestId().orElseThrow();
  }

  private static RequestId inDoubt(Runnable write) {
    OutcomeUnknownException e = catchThrowableOfType(OutcomeUnknownException.class, write::run);
    assertThat(e).as("the outcome is unknown").isNotNull();
    return e.requestId().orElseThrow();
  }
}
