// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.through;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Table;
import io.kvorum.testkit.records.Instances.Link;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Long work reaches the rows that one of its steps has left for later. */
@Simulated
class NoRowMissedTest {
  private static final Duration ABOUT_TO_EXPIRE = Duration.ofMillis(1_900);

  record Event(int id, String text) {}

  private static Table.Builder<Integer, Event> events() {
    return Table.builder("t", Event.class, "id", Integer.class);
  }

  private static Table<Integer, Event> indexed(ReplicatedKv kv) {
    return events().index("text", "text").open(kv);
  }

  private static List<Event> range(int from, int to, String text) {
    return IntStream.range(from, to).mapToObj(id -> new Event(id, text)).toList();
  }

  /** Its first three rows are about to expire. */
  private static Table<Integer, Event> log(ReplicatedKv kv, int rows) {
    Table<Integer, Event> log = events().open(kv);
    log.putAll(range(3, rows, "a"));
    range(0, 3, "a").forEach(event -> log.insert(event, ABOUT_TO_EXPIRE));
    return log;
  }

  @Test
  void aRemovalWhoseStepIsCutGoesOnAtTheNextRow() {
    try (Instances app = new Instances(Setup.NODES)) {
      AtomicInteger transactions = new AtomicInteger();
      Link counting =
          (method, store) -> {
            transactions.addAndGet(method.equals("transact") ? 1 : 0);
            return store.call();
          };
      Table<Integer, Event> table = events().open(through(app.kv(0), counting));
      table.putAll(range(0, 12, "x".repeat(500_000))); // a step ends at 4 MiB
      transactions.set(0);

      assertThat(table.entries().removeAll()).isEqualTo(12);

      assertThat(transactions).hasValue(2);
      assertThat(app.keys("t/row/")).isEmpty();
    }
  }

  @Test
  void aBackfillComesBackToPostponedRowsAlsoAfterAFailure() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Event> log = log(app.kv(0), 7);
      List<Integer> handled = new ArrayList<>();
      assertThatThrownBy(() ->
              log.backfill(
                  "note",
                  (tx, event) -> {
                    if (event.id() == 5) {
                      throw new IllegalStateException("crashed");
                    }
                    tx.onCommit(commit -> handled.add(event.id()));
                  }))
          .hasMessageContaining("row 5");

      log.backfill("note", (tx, event) -> tx.onCommit(commit -> handled.add(event.id())));

      assertThat(handled).containsExactly(3, 4, 5, 6, 0, 1, 2);
    }
  }

  @Test
  void theProgressOfABuildStaysAtAPostponedRowThatIsRenewedAfterACrash() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Event> log = log(app.kv(0), 600);
      Link crashing =
          (method, store) -> {
            if (method.equals("openCursor") && !app.keys("t/index/").isEmpty()) {
              throw new IllegalStateException("crashed");
            }
            return store.call();
          };
      assertThatThrownBy(() -> indexed(through(app.kv(1), crashing))).hasMessage("crashed");
      assertThat(app.keys("t/index/")).hasSize(500);
      assertThat(app.kv(0).scan(KeyRange.prefix(bytes("t/build/")), 2))
          .singleElement()
          .satisfies(progress -> assertThat(progress.value()).isEqualTo(bytes("t/row/")));
      assertThat(log.expireAfter(1, Duration.ofHours(1))).isTrue();

      assertThat(indexed(app.kv(2)).entriesBy("text").map(KvEntry::getKey).stream())
          .containsExactlyElementsOf(IntStream.range(0, 600).boxed().toList());
    }
  }
}
