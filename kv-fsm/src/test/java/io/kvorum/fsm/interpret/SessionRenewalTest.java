// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SessionRenewalTest {

  private static final long HOUR = 3_600_000;
  private static final long BEGIN = 1_000 * HOUR;

  @TempDir Path dir;
  private CheckpointableStore store;
  private long index;

  @BeforeEach
  void open() {
    store = StoreKind.MEMORY.open(dir.resolve("store"));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void sessionsOfEachTimeToLiveGetTheirWholeTimeAgainAtEachLevel(int level) {
    if (level > 1) {
      apply(BEGIN, new Request.RaiseLevel(level));
    }
    List<Long> sessions = List.of(open(60_000), open(HOUR), open(24 * HOUR));
    long end = BEGIN + 72 * HOUR + 17;

    Command renewal = SessionRenewal.of(store, 1, end).orElseThrow();
    assertThat(renewal.level()).isEqualTo(level == 3 ? 3 : 1);
    assertThat(apply(renewal)).allMatch(Outcome.Committed.class::isInstance);

    assertThat(LogTime.millisOf(store.lastCommitTs())).isEqualTo(end);
    assertThat(SessionRenewal.of(store, 1, end)).isEmpty();
    apply(end + 59_999, new Request.Clock(0));
    assertThat(sessions).map(this::isOpen).containsExactly(true, true, true);
    apply(end + 60_001, new Request.Clock(0));
    assertThat(sessions).map(this::isOpen).containsExactly(false, true, true);
  }

  @Test
  void anOutageIsAQuarterOfTheTimeToLive() {
    assertThat(SessionRenewal.outageMillis(store)).isEqualTo(Long.MAX_VALUE);
    open(HOUR);
    assertThat(SessionRenewal.outageMillis(store)).isEqualTo(HOUR / 4);
    assertThat(SessionRenewal.of(store, 1, BEGIN + HOUR / 4 - 1)).isEmpty();
    assertThat(SessionRenewal.of(store, 1, BEGIN + HOUR / 4)).isPresent();
    open(1_000);
    assertThat(SessionRenewal.outageMillis(store)).isEqualTo(5_000);
  }

  @Test
  void itBeginsAboveTheTimestampsThatMayBeClosed() {
    apply(BEGIN, new Request.RaiseLevel(3));
    open(HOUR);
    apply(BEGIN, new Request.Clock(0, Request.Clock.Kind.CEILING));
    Ceiling ceiling = StateReads.ceiling(store);
    Command renewal = SessionRenewal.of(store, 1, BEGIN + HOUR).orElseThrow();
    assertThat(renewal.clockHint()).isGreaterThan(ceiling.ts());
    apply(renewal);
    assertThat(StateReads.ceiling(store)).isEqualTo(ceiling);
  }

  @Test
  void itIsBoundedAndPrefersTheSessionsThatExpireLast() {
    List<Long> sessions = new ArrayList<>();
    for (int i = 0; i < 11; i++) {
      sessions.add(open(HOUR));
    }
    assertThat(SessionRenewal.of(store, 1, BEGIN + 36_500 * 24 * HOUR)).isEmpty();

    Command renewal = SessionRenewal.of(store, 1, BEGIN + 75 * 24 * HOUR).orElseThrow();
    assertThat(renewal.requests().size()).isLessThanOrEqualTo(SessionRenewal.MAX_REQUESTS);
    assertThat(Commands.of(renewal.requests()).size()).isLessThan(1 << 19);
    apply(renewal);
    assertThat(sessions).filteredOn(this::isOpen).isEqualTo(sessions.subList(1, 11));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeapProlongsOnlyTheSeatsThatExpireAndAreUnchanged(boolean isRepeated) {
    apply(BEGIN, new Request.RaiseLevel(3));
    assertThat(SessionRenewal.leap(store, BEGIN, BEGIN + HOUR)).isEmpty();
    byte[] holder = {1};
    Duration life = Duration.ofSeconds(4);
    apply(
        BEGIN,
        new Request.Write(
            List.of(
                Mutation.put(seat(0), holder, life),
                Mutation.put(seat(1), holder, life),
                Mutation.put(seat(2), holder),
                Mutation.put(
                    seat(3), holder, Duration.ofDays(Mutation.LONGEST_LIFE_YEARS * 365L)))));
    List<Request> leap = SessionRenewal.leap(store, BEGIN, BEGIN + HOUR);
    apply(BEGIN, new Request.Write(List.of(Mutation.delete(seat(1)))));

    apply(new Command(LogTime.ofMillis(BEGIN), leap));
    if (isRepeated) {
      assertThat(SessionRenewal.leap(store, BEGIN, BEGIN + HOUR)).isEmpty();
      apply(new Command(LogTime.ofMillis(BEGIN), leap));
    }

    assertThat(LogTime.millisOf(store.lastCommitTs())).isEqualTo(BEGIN + HOUR);
    assertThat(seatsAt(BEGIN + HOUR + 4_000)).containsExactly(seat(0), seat(2), seat(3));
    assertThat(seatsAt(BEGIN + HOUR + 8_001)).containsExactly(seat(2), seat(3));
  }

  @Test
  void aLeapIsBoundedAndCarriesAboutAThousandSeats() {
    apply(BEGIN, new Request.RaiseLevel(3));
    for (int i = 0; i < 3_000; i++) {
      byte[] seat = new LockKeys.SeatKey("order/" + i, 0).encode();
      apply(
          BEGIN,
          new Request.Write(List.of(Mutation.put(seat, new byte[50], Duration.ofSeconds(4)))));
    }

    List<Request> leap = SessionRenewal.leap(store, BEGIN, BEGIN + HOUR);
    apply(new Command(LogTime.ofMillis(BEGIN), leap));

    assertThat(Commands.of(leap).size()).isLessThan(1 << 19);
    assertThat(seatsAt(BEGIN + HOUR + 1_000)).hasSizeBetween(900, 1_200);
  }

  @Test
  void theOriginsOfWaitersTakeNoRoomFromSeats() {
    apply(BEGIN, new Request.RaiseLevel(3));
    Duration life = Duration.ofSeconds(4);
    List<Mutation> keys = new ArrayList<>(List.of(Mutation.put(seat(0), new byte[50], life)));
    for (int i = 1; i <= 1_000; i++) {
      keys.add(Mutation.put(LockKeys.originKey("busy", new UUID(0, i)), new byte[50], life));
    }
    apply(BEGIN, new Request.Write(keys));

    apply(new Command(LogTime.ofMillis(BEGIN), SessionRenewal.leap(store, BEGIN, BEGIN + HOUR)));

    assertThat(seatsAt(BEGIN + HOUR + 1_000).stream().map(LockKeys.SeatKey::decode))
        .contains(new LockKeys.SeatKey("lock", 0));
  }

  private static byte[] seat(int number) {
    return new LockKeys.SeatKey("lock", number).encode();
  }

  private List<byte[]> seatsAt(long millis) {
    apply(millis, new Request.Clock(0));
    return store.scanAt(LockKeys.SEATS, 10_000, store.lastCommitTs()).stream()
        .map(KeyValue::key)
        .toList();
  }

  private boolean isOpen(long session) {
    return StateReads.outcomeOf(store, session, 1) == null;
  }

  private long open(long timeToLiveMillis) {
    return ((Outcome.Committed) apply(BEGIN, new Request.OpenSession(timeToLiveMillis))).commitTs();
  }

  private Outcome apply(long millis, Request request) {
    return apply(new Command(LogTime.ofMillis(millis), List.of(request))).get(0);
  }

  private List<Outcome> apply(Command command) {
    LogPosition position = new LogPosition(1, ++index);
    try (RaftBatch batch = store.openRaftBatch()) {
      List<Outcome> outcomes = new Interpreter(batch).interpret(position, command);
      batch.commit(position);
      return outcomes;
    }
  }
}
