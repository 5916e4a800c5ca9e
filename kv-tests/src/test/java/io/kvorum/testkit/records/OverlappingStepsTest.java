// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.StepQueue;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Long work whose next step runs while the last one commits. */
@Tag("slow")
@Tag("gate")
@Timeout(120)
final class OverlappingStepsTest {
  private static final Set<Thread> CONSTRUCTING = ConcurrentHashMap.newKeySet();

  record Row(int id, int time, String name) {
    Row {
      CONSTRUCTING.add(Thread.currentThread());
    }
  }

  private static final int ROWS = 8_000;

  /** The first steps run alone. */
  private static final int FIRST_OVERLAPPED = 3;

  private final ThrowawayGroup group =
      ThrowawayGroup.start(1, node -> node.requestTimeout(Instances.PATIENCE));
  private final ReplicatedKv kv = group.kv();
  private final KvMap<Long, Long> written = kv.map("steps/", Codec.int64(), Codec.int64());
  private final Set<Integer> hasRun = ConcurrentHashMap.newKeySet();

  @AfterEach
  void close() {
    group.close();
  }

  /* Step i writes the key i. Ends at the first step that is dropped. */
  private void run(ReplicatedKv store, int count, IntPredicate isAsPlanned) {
    AtomicInteger done = new AtomicInteger();
    try (StepQueue steps = new StepQueue(new StepLoop(store, "the test", 1, 1))) {
      for (int i = 0; i < count; i++) {
        long key = i;
        boolean isUnderWay =
            steps.add(
                (tx, _) -> {
                  written.in(tx).put(key, key);
                  hasRun.add((int) key);
                  return (int) key;
                },
                step -> done.incrementAndGet() > 0 && isAsPlanned.test(step));
        if (!isUnderWay && done.get() == i) {
          return;
        }
      }
      boolean _ = steps.finish();
    }
  }

  private void awaitBodyOf(int step) {
    while (!hasRun.contains(step)) {
      Thread.onSpinWait();
    }
  }

  @Test
  void aBodyRunsBesideTheStepBeforeItAndCommitsAfterThat() {
    List<Long> seen = new ArrayList<>();
    run(
        kv,
        8,
        step -> {
          if (step + 1 >= FIRST_OVERLAPPED && step < 7) {
            awaitBodyOf(step + 1);
          }
          return seen.add(written.size());
        });

    assertThat(seen).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
  }

  @Test
  void aStepIsDroppedIfTheOneBeforeItGoesOtherwiseOrFails() {
    run(kv, 8, step -> step != 4 || !waitsFor(5));
    assertThat(written.size()).isEqualTo(5);

    written.clear();
    hasRun.clear();
    RuntimeException failure = new IllegalStateException();
    assertThatThrownBy(() ->
            run(
                kv,
                8,
                step -> {
                  if (step == 4 && waitsFor(5)) {
                    throw failure;
                  }
                  return true;
                }))
        .isSameAs(failure);
    assertThat(written.size()).isEqualTo(5);
  }

  private boolean waitsFor(int step) {
    awaitBodyOf(step);
    return true;
  }

  @Test
  void aStepOutlastsAWaitOfMoreThanItsTimeout() {
    run(
        kv.withTimeout(Duration.ofSeconds(4)),
        6,
        step -> {
          if (step == 3 && waitsFor(4)) {
            new CompletableFuture<Boolean>().completeOnTimeout(true, 5, TimeUnit.SECONDS).join();
          }
          return true;
        });

    assertThat(written.size()).isEqualTo(6);
  }

  @Test
  void anInterruptEndsTheWorkWithoutTheStepThatHasBegun() {
    assertThatThrownBy(() ->
            run(
                kv,
                8,
                step -> {
                  if (step == 4 && waitsFor(5)) {
                    Thread.currentThread().interrupt();
                  }
                  return true;
                }))
        .isInstanceOf(UnavailableException.class);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(written.size()).isEqualTo(5);
  }

  @Test
  void aBodyThatHasMissedTheStepBeforeItRunsAgain() {
    List<Long> sums = new ArrayList<>();
    try (StepQueue steps = new StepQueue(new StepLoop(kv, "the test", 1, 1))) {
      for (int i = 0; i < 50; i++) {
        boolean _ = steps.add((tx, _) -> written.in(tx).merge(0L, 1L, Long::sum), sums::add);
      }
      boolean _ = steps.finish();
    }

    assertThat(sums).isSorted().doesNotHaveDuplicates().hasSize(50).endsWith(50L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBodyThatThrowsOrOnlyReadsSeesTheStepBeforeIt(boolean throwsWithout) {
    List<Boolean> results = new ArrayList<>();
    try (StepQueue steps = new StepQueue(new StepLoop(kv, "the test", 1, 1))) {
      for (int i = 0; i < 20; i++) {
        long key = i;
        boolean _ =
            steps.add(
                (tx, _) -> {
                  boolean follows = key == 0 || written.in(tx).containsKey(key - 1);
                  hasRun.add((int) key);
                  if (follows) {
                    written.in(tx).put(key, key);
                    if (key >= FIRST_OVERLAPPED && key < 19) {
                      awaitBodyOf((int) key + 1);
                    }
                  } else if (throwsWithout) {
                    throw new IllegalStateException("too early");
                  }
                  return follows;
                },
                results::add);
      }
      boolean _ = steps.finish();
    }

    assertThat(results).hasSize(20).containsOnly(true);
  }

  private Table.Builder<Integer, Row> table() {
    return Table.builder("rows", Row.class, "id", Integer.class).index("by-time", "time");
  }

  /* The order of the times is far from that of the keys. */
  private List<Row> fill() {
    List<Row> rows =
        IntStream.range(0, ROWS).mapToObj(i -> new Row(i, i * 7_919 % ROWS, "n" + i)).toList();
    Table<Integer, Row> table = table().open(kv);
    for (int i = 0; i < ROWS; i += 1_000) {
      table.insertAll(rows.subList(i, i + 1_000));
    }
    return rows;
  }

  private static List<Row> by(String index, Table<Integer, Row> table) {
    return table.entriesBy(index).stream().map(KvEntry::getValue).toList();
  }

  @Test
  void aLongRemovalByAnIndexTakesExactlyItsRows() {
    List<Row> rows = fill();
    Table<Integer, Row> table = table().open(kv);

    assertThat(table.entriesBy("by-time").to(ROWS - 100).removeAll()).isEqualTo(ROWS - 100);

    List<Row> left = rows.stream().filter(row -> row.time() >= ROWS - 100).toList();
    assertThat(table.entries().stream().map(KvEntry::getValue)).containsExactlyElementsOf(left);
    assertThat(table.entriesBy("by-time").count()).isEqualTo(100);
  }

  @Test
  void aClientBuildsAndRemovesInATableOfTwoGroups() {
    List<Row> rows = fill();
    KvGroups groups = group.node().groups();
    groups.route(Routes.all(KvGroups.FIRST));
    groups.add("other", group.cluster().group());
    byte[] middle =
        kv.scan(KeyRange.prefix(Instances.bytes("rows/row/")), ROWS / 2).getLast().key();
    groups.move(KeyRange.of(middle, Instances.bytes("rows/s")), "other", Instances.PATIENCE);

    try (KvorumClient client =
        KvorumClient.builder()
            .seeds(group.cluster().address(group.node().id()))
            .requestTimeout(Instances.PATIENCE)
            .start()) {
      Table<Integer, Row> table = table().uniqueIndex("u", "name").open(client.kv());
      assertThat(table.entriesBy("by-time").to(ROWS / 2).removeAll()).isEqualTo(ROWS / 2);

      assertThat(by("u", table))
          .isEqualTo(
              rows.stream()
                  .filter(row -> row.time() >= ROWS / 2)
                  .sorted(Comparator.comparing(Row::name))
                  .toList());
      assertThat(table.entriesBy("u").count()).isEqualTo(ROWS / 2);
    }
  }

  @Test
  void aLongBuildCallsTheConstructorOnlyInItsOwnThreadAlsoBesideAWriter() {
    var _ = fill();
    byte[] key = kv.scan(KeyRange.prefix(Instances.bytes("rows/row/")), ROWS).getLast().key();
    AtomicBoolean isBuilt = new AtomicBoolean();
    var writer =
        CompletableFuture.runAsync(() -> {
          String row = new String(Objects.requireNonNull(kv.get(key)), UTF_8);
          for (int i = 0; !isBuilt.get(); i++) { // the same row in other bytes
            kv.put(key, Instances.bytes(row + " ".repeat(i % 100)));
          }
        });
    CONSTRUCTING.clear();

    Table<Integer, Row> table;
    try {
      table = table().index("by-name", "name").open(kv);
    } finally {
      isBuilt.set(true);
    }

    writer.join();
    assertThat(CONSTRUCTING).containsExactly(Thread.currentThread());
    assertThat(table.entriesBy("by-name").count()).isEqualTo(ROWS);
  }

  @Test
  void aWrapperIsCalledOnlyInItsCallersThread() {
    var _ = fill();
    Set<Thread> calling = ConcurrentHashMap.newKeySet();
    ReplicatedKv wrapped =
        Instances.through(
            kv,
            (_, store) -> {
              calling.add(Thread.currentThread());
              return store.call();
            });
    Table<Integer, Row> table = table().index("by-name", "name").open(wrapped);

    assertThat(table.backfill("nothing", (_, _) -> {})).isEqualTo(ROWS);
    assertThat(table.entries().stream().toList()).hasSize(ROWS);
    assertThat(table.entries().removeAll()).isEqualTo(ROWS);
    assertThat(calling).containsExactly(Thread.currentThread());
  }

  @Test
  void twoInstancesBuildALongIndexTogether() {
    List<Row> rows = fill();

    var other = CompletableFuture.supplyAsync(() -> table().uniqueIndex("u", "name").open(kv));
    Table<Integer, Row> table = table().uniqueIndex("u", "name").open(kv);

    var _ = other.join();
    assertThat(by("u", table))
        .isEqualTo(rows.stream().sorted(Comparator.comparing(Row::name)).toList());
  }

  @Test
  void aLongBuildFindsDuplicatesInNeighbouringSteps() {
    var _ = fill();
    for (int id = 4_000; id < 6_000; id += 500) {
      Table<Integer, Row> table = table().open(kv);
      Row twin = new Row(id + 999, 0, "n" + id);
      Row old = table.get(twin.id());
      table.put(twin);

      assertThatThrownBy(() -> table().uniqueIndex("u", "name").open(kv))
          .isInstanceOf(DuplicateKeyException.class);
      table.put(Objects.requireNonNull(old));
    }
  }

  @Test
  void aLongStreamThatReadsAheadKeepsItsSnapshot() {
    List<Row> rows = fill();
    Table<Integer, Row> table = table().open(kv);

    List<Row> read = new ArrayList<>();
    table.entries().stream()
        .forEach(entry -> {
          read.add(entry.getValue());
          if (entry.getKey() % 1_000 == 0) {
            var _ = table.remove(entry.getKey() + 1_500);
          }
        });

    assertThat(read).isEqualTo(rows);
  }
}
