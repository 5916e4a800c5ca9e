// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.inAnotherThread;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.Instances.together;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.records.Instances.Link;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The build of an index beside rows that change or expire. */
@Tag("slow")
@Simulated
class BusyBuildTest {

  record Event(int id, int value) {}

  private static Table.Builder<Integer, Event> plain() {
    return Table.builder("t", Event.class, "id", Integer.class);
  }

  private static Table<Integer, Event> build(ReplicatedKv kv) {
    return plain().index("value", "value").open(kv);
  }

  private static List<Event> events(int from, int to) {
    return IntStream.range(from, to).mapToObj(id -> new Event(id, id)).toList();
  }

  private static void assertSound(ReplicatedKv kv) {
    Schemas.of(kv).check("t", defect -> fail(defect.toString()));
  }

  /** Row n expires after n + 1 ms. */
  private static Table<Integer, Event> expiringLog(ReplicatedKv kv, int rows) {
    Table<Integer, Event> log = plain().open(kv);
    atomically(
        kv,
        tx -> events(0, rows).forEach(e -> log.in(tx).insert(e, Duration.ofMillis(1 + e.id()))));
    return log;
  }

  @Test
  void aBuildOvertakesRowsThatExpireEachMillisecond() {
    try (Instances all = new Instances(Setup.CLIENTS)) {
      expiringLog(all.kv(0), 5_000);

      Table<Integer, Event> log = build(all.kv(1));

      assertThat(log.entriesBy("value").count()).isGreaterThan(2_000);
      assertSound(all.kv(0));
    }
  }

  @Test
  void aCrashBehindExpiringRowsLeavesThemToTheNextOpen() {
    try (Instances all = new Instances(Setup.NODES)) {
      Table<Integer, Event> log = plain().open(all.kv(0));
      log.putAll(events(1, 1_200));
      log.insert(new Event(0, 0), Duration.ofMillis(1_900));
      Link crashing =
          (method, store) -> {
            if (method.equals("openCursor") && !all.keys("t/index/").isEmpty()) {
              throw new IllegalStateException("crashed");
            }
            return store.call();
          };
      assertThatThrownBy(() -> build(through(all.kv(1), crashing))).hasMessage("crashed");
      assertThat(all.keys("t/index/")).hasSize(500);

      Table<Integer, Event> indexed = build(all.kv(2));

      assertThat(indexed.entriesBy("value").map(KvEntry::getKey).first()).isZero();
      assertSound(all.kv(0));
    }
  }

  @Test
  void anEntryGetsTheExpiryThatItsRowHasAtTheCommit() {
    try (Instances all = new Instances(Setup.NODES)) {
      Table<Integer, Event> v1 = plain().open(all.kv(0));
      v1.put(new Event(0, 0));
      v1.put(new Event(1, 1), Duration.ofHours(1));
      AtomicBoolean isListed = new AtomicBoolean();
      Link late =
          (method, store) -> {
            if (method.equals("transact") && isListed.get()) {
              inAnotherThread(() -> v1.expireAfter(0, Duration.ofHours(1)));
              inAnotherThread(() -> v1.put(new Event(1, 1)));
            }
            isListed.set(method.equals("openCursor"));
            return store.call();
          };

      build(through(all.kv(1), late));

      assertThat(v1.expiryOf(0)).isPresent();
      assertSound(all.kv(0));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBuildFinishesBesideHotRows(Setup setup) throws Exception {
    try (Instances all = new Instances(setup)) {
      Table<Integer, Event> v1 = plain().open(all.kv(0));
      v1.putAll(events(0, 200));
      AtomicBoolean isBuilt = new AtomicBoolean();
      AtomicInteger writes = new AtomicInteger();

      together(
          4,
          i -> {
            if (i == 0) {
              try {
                build(all.kv(2));
              } finally {
                isBuilt.set(true);
              }
            }
            Random random = new Random(i);
            while (!isBuilt.get()) {
              v1.put(new Event(40 * i + random.nextInt(3), writes.incrementAndGet()));
            }
          });

      assertThat(writes).hasPositiveValue();
      assertThat(all.keys("t/index/")).hasSize(200);
      assertSound(all.kv(0));
    }
  }
}
