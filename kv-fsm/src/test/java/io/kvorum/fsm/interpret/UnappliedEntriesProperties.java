// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.fsm.apply.UnappliedEntries;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** A read that does not wait for some entries must see what it would see after them. */
final class UnappliedEntriesProperties {
  private static final int COMMANDS = 120;
  private static final byte[] A = {'a'};
  private static final byte[] B = {'b'};
  private static final long START = LogTime.ofMillis(1_000_000);

  private record Logged(LogPosition position, Command command, Map<String, String> state) {}

  @Property(tries = 150, shrinking = ShrinkingMode.OFF)
  void aReadThatDoesNotWaitMissesNothing(@ForAll long seed) {
    assertThat(readsThatDidNotWait(log(seed), new Random(seed))).isPositive();
  }

  private static int readsThatDidNotWait(List<Logged> log, Random random) {
    int atOnce = 0;
    try (Follower follower = new Follower()) {
      for (int applied = 0, noted = 0; applied < log.size(); applied++) {
        for (int end = Math.min(log.size(), applied + 2 + random.nextInt(4));
            noted < end;
            noted++) {
          follower.note(log.get(noted).position(), log.get(noted).command());
        }
        follower.apply(log.get(applied).position(), log.get(applied).command());
        for (Logged later : log.subList(applied + 1, noted)) {
          for (byte[] key : Universe.ALL) {
            KeyRange range = random.nextBoolean() ? KeyRange.only(key) : KeyRange.prefix(key);
            if (follower.readsAtOnce(later.position(), range)) {
              atOnce++;
              assertThat(within(log.get(applied), range))
                  .as("%s from %s to %s", range, log.get(applied), later)
                  .isEqualTo(within(later, range));
            }
          }
        }
      }
    }
    return atOnce;
  }

  private static Map<String, String> within(Logged entry, KeyRange range) {
    Map<String, String> part = new HashMap<>(entry.state());
    part.keySet().removeIf(key -> !range.contains(HexFormat.of().parseHex(key)));
    return part;
  }

  /* The commands of the model, with announcements, ceilings and elections between them. */
  private static List<Logged> log(long seed) {
    Random random = new Random(seed);
    Universe universe = Universe.of(seed);
    List<Logged> log = new ArrayList<>();
    long term = 1;
    int announced = 0;
    try (Follower leader = new Follower()) {
      for (int index = 0; index < COMMANDS; index++) {
        long now = leader.store.lastCommitTs();
        byte[] key = Universe.ALL.get(random.nextInt(Universe.ALL.size()));
        int choice = random.nextInt(30);
        term += choice == 0 ? 1 : 0;
        announced = choice == 2 || choice == 3 ? index : announced;
        Command command =
            switch (choice) {
              case 0 -> new Command(0, List.of(new Request.Fence()));
              case 1 -> new Command(now, List.of(new Request.Clock(0, Request.Clock.Kind.CEILING)));
              case 2, 3 -> new Command(now, List.of(announce(index, key, 1 + random.nextInt(3))));
              case 4, 5 -> new Command(LogTime.after(now, 1), List.of(new Request.Clock(0)));
              case 6 -> command(now, close(announced));
              default -> universe.next(now);
            };
        LogPosition position = new LogPosition(term, index);
        universe.learn(command, leader.apply(position, command));
        log.add(new Logged(position, command, leader.state()));
      }
    }
    return log;
  }

  private static Request announce(int number, byte[] key, long millis) {
    UUID id = new UUID(1, number);
    return new Request.Lease(
        new LeaseBatch(
            id, 1, 0, millis, "", List.of(new LeaseStep.Announce(id, key, B, true)), false));
  }

  private static Request close(int number) {
    return new Request.Lease(new LeaseBatch(new UUID(1, number), 2, 1, 1, "", List.of(), true));
  }

  @Example
  void eachKindOfRequestHasAFootprint() {
    assertThat(Footprint.KINDS.keySet()).isEqualTo(Set.of(Request.class.getPermittedSubclasses()));
  }

  @Example
  void theExpiryOfAReplacedValueHoldsUpNobody() {
    try (Follower follower = new Follower()) {
      follower.apply(
          at(0), command(START, new Request.Write(List.of(Mutation.put(A, A, START + 100)))));
      follower.apply(
          at(1), command(START, new Request.Write(List.of(Mutation.put(A, A, START + 900)))));
      follower.note(at(2), command(START + 200, new Request.Clock(0)));
      assertThat(follower.readsAtOnce(at(2), KeyRange.only(A))).isTrue();
    }
  }

  @Example
  void aLongEntryHoldsUpOnlyTheReadsOfItsKeys() {
    try (Follower follower = new Follower()) {
      follower.apply(at(0), command(START, new Request.Clock(0)));
      follower.note(
          at(1), command(START, new Request.Write(List.of(Mutation.put(A, new byte[2 << 20])))));
      assertThat(
              Objects.requireNonNull(follower.unapplied.upTo(1, 1))
                  .settlesAt(ReadKeys.of(B), task -> {}))
          .as("only a reader decodes it")
          .isNotDone();
      assertHoldsUpOnlyA(follower, at(1));
    }
  }

  @Example
  void aLeaseHoldsUpOnlyTheReadsOfItsKeys() {
    for (Command end :
        List.of(
            command(START, close(1)), command(LogTime.after(START, 2_000), new Request.Clock(0)))) {
      try (Follower follower = new Follower()) {
        follower.apply(at(0), command(START, announce(2, B, 60_000)));
        follower.note(at(1), command(START, announce(1, A, 1_000)));
        assertHoldsUpOnlyA(follower, at(1));
        follower.apply(at(1), command(START, announce(1, A, 1_000)));
        follower.note(at(2), end);
        assertHoldsUpOnlyA(follower, at(2));

        UnappliedEntries.Span earlier = Objects.requireNonNull(follower.unapplied.upTo(1, 2));
        follower.apply(at(2), end);
        assertThat(earlier.settlesAt(ReadKeys.of(A))).as("its record is gone").isEqualTo(2);
      }
    }
  }

  @Example
  void anAnnouncementNeedsNoLookAtOtherLeases() {
    try (Follower follower = new Follower()) {
      Request announcement = announce(1, A, 1_000);
      Outcome outcome = follower.apply(at(0), command(START, announcement)).get(0);
      assertThat(Footprint.firstLeaseEnd(announcement, outcome))
          .isEqualTo(StateReads.nextLeaseEnd(follower.store));
    }
  }

  private static void assertHoldsUpOnlyA(Follower follower, LogPosition upTo) {
    assertThat(follower.readsAtOnce(upTo, KeyRange.only(A))).isFalse();
    assertThat(follower.readsAtOnce(upTo, KeyRange.only(B))).isTrue();
  }

  @Example
  void aWriteHoldsUpOnlyTheReadsOfItsKeys() {
    try (Follower follower = new Follower()) {
      follower.apply(at(0), command(START, new Request.OpenSession(60_000)));
      follower.note(at(1), command(START, new Request.Write(List.of(Mutation.put(A, A)))));
      follower.note(at(2), command(START, new Request.KeepAlive(START), new Request.Watermark(1)));
      LeaseBatch renewal = new LeaseBatch(new UUID(1, 1), 1, 0, 1_000, "", List.of(), false);
      follower.note(at(3), command(START, new Request.Lease(renewal)));
      assertThat(follower.readsAtOnce(at(3), KeyRange.only(B))).isTrue();
      assertThat(follower.readsAtOnce(at(3), KeyRange.only(A))).isFalse();
      assertThat(follower.readsAtOnce(at(3), LockKeys.SEATS)).isFalse();
      assertThat(follower.readsAtOnce(at(4), KeyRange.only(B))).as("not noted").isFalse();
      assertThat(follower.readsAtOnce(new LogPosition(2, 3), KeyRange.only(B)))
          .as("of a replaced leader")
          .isFalse();
    }
  }

  @Example
  void anEntryThatPassesAnExpiryHoldsUpTheRead() {
    try (Follower follower = new Follower()) {
      follower.apply(
          at(0), command(START, new Request.Write(List.of(Mutation.put(A, A, START + 100)))));
      follower.note(at(1), command(START + 50, new Request.Clock(0)));
      follower.note(at(2), command(START + 100, new Request.Clock(0)));
      assertThat(follower.readsAtOnce(at(1), KeyRange.only(A))).isTrue();
      assertHoldsUpOnlyA(follower, at(2));
    }
  }

  @Example
  void aWatermarkAboveTheLastCommitHoldsUpTheRead() {
    try (Follower follower = new Follower()) {
      follower.apply(at(0), command(START, new Request.Clock(0)));
      long last = follower.store.lastCommitTs();
      follower.note(at(1), command(START + 50, new Request.Clock(0), new Request.Watermark(last)));
      follower.note(at(2), command(START + 60, new Request.Watermark(last + 1)));

      assertThat(follower.readsAtOnce(at(1), KeyRange.only(A))).isTrue();
      assertThat(follower.readsAtOnce(at(2), KeyRange.only(A))).isFalse();
    }
  }

  @Example
  void anExpiryThatASecondPhaseHasSetHoldsUpTheRead() {
    try (Follower follower = new Follower()) {
      TransactionId id = new TransactionId(1, 1);
      TransactionRequest put =
          new TransactionRequest(
              START, List.of(Mutation.put(A, A, START + 100)), List.of(), List.of());
      follower.apply(at(0), command(START, new Request.Clock(0)));
      follower.apply(at(1), command(START, new Request.Prepare(id, put, 1_000)));
      follower.apply(at(2), command(START, new Request.Commit(id)));
      follower.note(at(3), command(START + 100, new Request.Clock(0)));
      assertThat(follower.readsAtOnce(at(3), KeyRange.only(A))).isFalse();
    }
  }

  @Example
  void aCommitHoldsUpOnlyTheKeysOfItsPrepare() {
    try (Follower follower = new Follower()) {
      TransactionId id = new TransactionId(1, 1);
      TransactionRequest put =
          new TransactionRequest(START, List.of(Mutation.put(A, A)), List.of(), List.of());
      follower.apply(at(0), command(START, new Request.Clock(0)));
      follower.apply(at(1), command(START, new Request.Prepare(id, put, 1_000)));
      follower.note(at(2), command(START, new Request.Commit(id)));
      assertThat(follower.readsAtOnce(at(2), KeyRange.only(A))).isFalse();
      assertThat(follower.readsAtOnce(at(2), KeyRange.only(B))).isTrue();
      follower.unapplied.restart(at(1));
      assertThat(follower.readsAtOnce(at(2), KeyRange.only(B))).isFalse();
    }
  }

  /** The key stays while a transaction locks it, and goes with any entry some time afterwards. */
  @Example
  void aKeyThatOutlivesItsLeaseHoldsUpTheRead() {
    try (Follower follower = new Follower()) {
      TransactionId id = new TransactionId(1, 1);
      follower.apply(at(0), command(START, announce(1, A, 60_000)));
      TransactionRequest readsA =
          new TransactionRequest(START + 1, List.of(Mutation.put(B, B)), List.of(A), List.of());
      follower.apply(at(1), command(START + 10, new Request.Prepare(id, readsA, 10_000)));
      LeaseBatch end = new LeaseBatch(new UUID(1, 1), 2, 1, 60_000, "", List.of(), true);
      follower.apply(at(2), command(START + 20, new Request.Lease(end)));
      follower.apply(at(3), command(START + 30, new Request.Abort(id)));
      assertThat(follower.state()).hasSize(1);
      Command later = command(LogTime.after(START, 1_000), new Request.Clock(0));
      follower.note(at(4), later);

      boolean readsAtOnce = follower.readsAtOnce(at(4), KeyRange.only(A));
      follower.apply(at(4), later);

      assertThat(follower.state()).isEmpty();
      assertThat(readsAtOnce).isFalse();
    }
  }

  private static LogPosition at(long index) {
    return new LogPosition(1, index);
  }

  private static Command command(long hint, Request... requests) {
    return new Command(hint, List.of(requests));
  }

  private static final class Follower implements AutoCloseable {
    final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
    final UnappliedEntries unapplied = new UnappliedEntries(store);

    void note(LogPosition position, Command command) {
      unapplied.note(
          position,
          Commands.stamp(Commands.of(command.requests()), command.clockHint(), command.level()));
    }

    List<Outcome> apply(LogPosition position, Command command) {
      List<Outcome> outcomes;
      try (RaftBatch batch = store.openRaftBatch()) {
        outcomes = new Interpreter(batch).interpret(position, command);
        unapplied.carriedOut(position.index(), command, outcomes);
        batch.commit(position);
      }
      unapplied.applied(position);
      return outcomes;
    }

    boolean readsAtOnce(LogPosition upTo, KeyRange range) {
      byte[] start = range.start();
      boolean atOnce = readsAtOnce(upTo, ReadKeys.of(range));
      if (start != null && range.equals(KeyRange.only(start))) {
        assertThat(readsAtOnce(upTo, ReadKeys.of(start))).as("a get").isEqualTo(atOnce);
      }
      return atOnce;
    }

    private boolean readsAtOnce(LogPosition upTo, ReadKeys keys) {
      UnappliedEntries.Span span = unapplied.upTo(upTo.term(), upTo.index());
      return span != null
          && span.settlesAt(keys, Runnable::run).join() <= store.appliedPosition().index();
    }

    Map<String, String> state() {
      Map<String, String> state = new HashMap<>();
      for (StoredEntry each :
          store.entriesAt(KeyRange.all(), false, Integer.MAX_VALUE, store.lastCommitTs())) {
        state.put(
            HexFormat.of().formatHex(each.entry().key()), each.commitTs() + " " + each.expireAt());
      }
      return state;
    }

    @Override
    public void close() {
      store.close();
    }
  }
}
