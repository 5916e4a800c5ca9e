// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.PATIENCE;
import static io.kvorum.testkit.records.Instances.bytes;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.raft.KvGroups;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.contract.Decorated;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Simulated
class BackfillTest {

  record Item(int id, int raised, int edits) {
    Item raise() {
      return new Item(id, raised + 1, edits);
    }

    Item edit() {
      return new Item(id, raised, edits + 1);
    }
  }

  private static Table<Integer, Item> open(ReplicatedKv kv) {
    return Table.builder("t", Item.class, "id", Integer.class).index("edits", "edits").open(kv);
  }

  private static Table<Integer, Item> filled(ReplicatedKv kv, int rows) {
    Table<Integer, Item> table = open(kv);
    table.insertAll(IntStream.range(0, rows).mapToObj(id -> new Item(id, 0, 0)).toList());
    return table;
  }

  private static BiConsumer<Transaction, Item> raising(Table<Integer, Item> table) {
    return (tx, item) -> table.in(tx).update(item.id(), Item::raise);
  }

  private static List<Item> rows(Table<Integer, Item> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  private static void sleep(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @ParameterizedTest
  @EnumSource(Setup.class)
  void threeRunnersBesideAWriterAddExactlyOne(Setup setup) throws Exception {
    try (Instances app = new Instances(setup)) {
      Table<Integer, Item> table = filled(app.kv(0), 600);
      AtomicLong handled = new AtomicLong();
      AtomicInteger running = new AtomicInteger(3);
      AtomicInteger edits = new AtomicInteger();
      Instances.together(
          4,
          i -> {
            Table<Integer, Item> own = open(app.kv(i));
            if (i < 3) {
              handled.addAndGet(own.backfill("raise", raising(own)));
              running.decrementAndGet();
              assertThat(rows(own)).allMatch(item -> item.raised() == 1);
            }
            for (Random random = new Random(1); i == 3 && running.get() > 0; ) {
              own.update(random.nextInt(600), Item::edit);
              edits.incrementAndGet();
            }
          });
      assertThat(handled).hasValue(600);
      assertThat(rows(table).stream().mapToInt(Item::edits).sum()).isEqualTo(edits.get());
      assertThat(table.backfill("raise", raising(table))).isZero();
      assertThat(rows(table)).hasSize(600).allMatch(item -> item.raised() == 1);
    }
  }

  @Test
  void killedRunnersALostLeaderAndAMoveRepeatNothing() throws Exception {
    try (Instances app = new Instances(Setup.SPREAD)) {
      ReplicatedKv client = app.kv(2);
      Table<Integer, Item> table = filled(client, 200);
      AtomicInteger reached = new AtomicInteger();
      AtomicInteger kills = new AtomicInteger();
      AtomicInteger edits = new AtomicInteger();
      AtomicInteger running = new AtomicInteger(3);
      Instances.together(
          5,
          i -> {
            if (i < 3) {
              runUntilComplete(client.withTimeout(Duration.ofSeconds(4)), reached, kills);
              running.decrementAndGet();
            } else if (i == 3) {
              for (Random random = new Random(1); running.get() > 0; sleep(200)) {
                table.update(random.nextInt(200), Item::edit);
                edits.incrementAndGet();
              }
            } else {
              disturb(app.group.cluster(), reached);
            }
          });
      assertThat(kills).hasValueGreaterThan(2);
      assertThat(rows(table)).hasSize(200).allMatch(item -> item.raised() == 1);
      assertThat(rows(table).stream().mapToInt(Item::edits).sum()).isEqualTo(edits.get());
    }
  }

  /** A runner dies right after the commit of every twentieth row, and starts anew. */
  private static void runUntilComplete(
      ReplicatedKv kv, AtomicInteger reached, AtomicInteger kills) {
    AtomicInteger commits = new AtomicInteger();
    Table<Integer, Item> table = open(kv);
    while (true) {
      try {
        table.backfill(
            "raise",
            (tx, item) -> {
              sleep(100);
              table.in(tx).update(item.id(), Item::raise);
              tx.onCommit(commit -> {
                reached.accumulateAndGet(item.id(), Math::max);
                if (commits.incrementAndGet() % 20 == 0) {
                  throw new IllegalStateException("killed");
                }
              });
            });
        return;
      } catch (IllegalStateException killed) {
        kills.incrementAndGet();
      }
    }
  }

  private static void disturb(LocalCluster cluster, AtomicInteger reached) {
    while (reached.get() < 30) {
      sleep(50);
    }
    cluster.restart(cluster.awaitLeader().id());
    KvGroups groups = cluster.awaitLeader().groups();
    groups.move(KeyRange.of(bytes("t/backfill/"), bytes("t/build/")), KvGroups.FIRST, PATIENCE);
    groups.move(
        KeyRange.of(bytes("t/row/"), bytes("t/row/0000000000000000150")), "other", PATIENCE);
  }

  @Test
  void aStepWhoseAnswerIsLostIsNotRepeated() {
    try (Instances app = new Instances(Setup.NODES)) {
      filled(app.kv(0), 10);
      AtomicBoolean hasActed = new AtomicBoolean();
      Table<Integer, Item> table =
          open(
              Instances.through(
                  app.kv(0),
                  (method, store) -> {
                    Object result = store.call();
                    if (method.equals("transact") && hasActed.getAndSet(false)) {
                      throw new OutcomeUnknownException("the answer is lost", null);
                    }
                    return result;
                  }));
      table.backfill("raise", raising(table).andThen((tx, item) -> hasActed.set(true)));
      assertThat(rows(table)).allMatch(item -> item.raised() == 1);
    }
  }

  @Test
  void aFailureNamesItsRowAndTheNextCallContinuesThere() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Item> table = filled(app.kv(0), 50);
      AtomicBoolean isBroken = new AtomicBoolean(true);
      RuntimeException cause = new IllegalStateException("no name");
      BiConsumer<Transaction, Item> action =
          (tx, item) -> {
            table.in(tx).update(item.id(), Item::raise);
            if (item.id() == 37 && isBroken.get()) {
              throw cause;
            }
          };
      assertThatThrownBy(() -> table.backfill("raise", action))
          .isInstanceOf(KvException.class)
          .hasMessageContaining("backfill \"raise\" of table \"t\" failed at row 37")
          .cause()
          .isSameAs(cause);
      assertThat(rows(table)).allMatch(item -> item.raised() == (item.id() < 37 ? 1 : 0));

      isBroken.set(false);
      app.kv(0).put(bytes("t/row/0000000000000000040"), bytes("damaged"));
      table.insert(new Item(50, 1, 0));
      assertThatThrownBy(() -> table.backfill("raise", action))
          .hasMessageContaining("row 40")
          .hasCauseInstanceOf(CodecException.class);
      table.remove(40);
      assertThat(table.backfill("raise", action)).isEqualTo(9);
      assertThat(rows(table)).allMatch(item -> item.raised() == 1);
    }
  }

  @Test
  void theActionSeesItsOwnEarlierWrites() {
    try (Instances app = new Instances(Setup.CLIENTS)) {
      Table<Integer, Item> table = filled(app.kv(0), 3);
      List<Item> seen = new ArrayList<>();
      long handled =
          table.backfill(
              "look",
              (tx, item) -> {
                tx.onCommit(commit -> seen.add(item));
                table.in(tx).remove(1);
                table.in(tx).update(2, Item::edit);
                table.in(tx).put(new Item(item.id() + 10, 0, 0));
              });
      assertThat(handled).isEqualTo(2);
      assertThat(seen).containsExactly(new Item(0, 0, 0), new Item(2, 0, 1));
    }
  }

  @Test
  void anActionThatWritesMuchGetsSmallerSteps() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Item> table = filled(app.kv(0), 4);
      byte[] value = new byte[1_000_000];
      assertThatThrownBy(() ->
              table.backfill(
                  "large",
                  (tx, item) -> {
                    table.in(tx).update(item.id(), Item::raise);
                    for (int i = 0; i < (item.id() < 3 ? 12 : 40); i++) { // of 32 MiB
                      tx.put(bytes("large/" + item.id() + "/" + i), value);
                    }
                  }))
          .hasMessageContaining("row 3")
          .hasCauseInstanceOf(InvalidArgumentException.class);
      assertThat(rows(table)).map(Item::raised).containsExactly(1, 1, 1, 0);
    }
  }

  /** The action takes longer than the time between two expiries. */
  @Test
  void itOvertakesRowsThatExpireInTheirOrder() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Item> table = open(app.kv(0));
      Instances.atomically(
          app.kv(0),
          tx -> {
            for (int id = 0; id < 1_000; id++) {
              table.in(tx).insert(new Item(id, 0, 0), Duration.ofMillis(1 + 5 * id));
            }
            table.in(tx).insert(new Item(1_000, 0, 0));
          });
      table.expireAfter(100, PATIENCE);
      long handled =
          table.backfill(
              "raise", raising(table).andThen((tx, item) -> sleep(item.id() < 400 ? 6 : 0)));
      assertThat(handled).isGreaterThan(500);
      assertThat(requireNonNull(table.get(100)).raised()).isOne();
      assertThat(rows(table)).hasSizeGreaterThan(100).allMatch(item -> item.raised() == 1);
      assertThat(table.expiryOf(999)).isPresent();
    }
  }

  @Test
  void itEndsWithItsTableAndLeavesNothingBehind() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Item> table = filled(app.kv(0), 3);
      AtomicBoolean isDeleted = new AtomicBoolean();
      assertThatThrownBy(() ->
              table.backfill(
                  "look",
                  (tx, item) -> {
                    if (!isDeleted.getAndSet(true)) {
                      Instances.inAnotherThread(() -> app.kv(1).deletePrefix(bytes("t/")));
                    }
                  }))
          .isInstanceOf(SchemaException.class);
      assertThat(app.keys("t/")).isEmpty();
      assertThat(filled(app.kv(0), 2).backfill("look", (tx, item) -> {})).isEqualTo(2);
    }
  }

  @Test
  void anEmptyTableCompletesAndBadCallsChangeNothing() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Item> table = open(app.kv(0));
      assertThatThrownBy(() -> table.backfill("a/b", raising(table)))
          .isInstanceOf(InvalidArgumentException.class);
      assertThatThrownBy(() -> app.kv(0).transact(tx -> table.in(tx).backfill("a", raising(table))))
          .isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> app.kv(0).transact(tx -> table.backfill("a", raising(table))))
          .isInstanceOf(IllegalStateException.class);
      assertThat(app.keys("t/backfill/")).isEmpty();

      assertThat(table.backfill("raise", raising(table))).isZero();
      table.insert(new Item(1, 0, 0));
      assertThat(table.backfill("raise", raising(table))).isZero();
    }
  }

  @Test
  void rowsThatAreInsertedAheadDoNotProlongItButEditedOnesAreSeen() {
    try (Instances app = new Instances(Setup.NODES)) {
      Table<Integer, Item> table = open(app.kv(0).withTimeout(Duration.ofSeconds(8)));
      table.insertAll(List.of(new Item(0, 0, 0), new Item(1, 0, 0), new Item(100, 0, 0)));
      Table<Integer, Item> other = open(app.kv(1));
      List<Item> seen = new ArrayList<>();

      table.backfill(
          "look",
          (tx, item) -> {
            sleep(2_000); // fills a step
            tx.onCommit(commit -> {
              seen.add(item);
              other.put(new Item(item.id() + 2, 0, 0));
              other.put(new Item(100, 0, 1));
            });
          });

      assertThat(seen).containsExactly(new Item(0, 0, 0), new Item(1, 0, 0), new Item(100, 0, 1));
    }
  }

  @Test
  void itGoesOnWhenItsSnapshotHasLeftTheRetention() {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.retention(Duration.ofSeconds(5)))) {
      Table<Integer, Item> table = filled(group.kv(), 40);
      long begun = group.kv().readTimestamp(ReadOptions.linearizable());

      table.backfill(
          "raise",
          raising(table)
              .andThen((tx, item) -> sleep(item.id() < 39 ? 1_500 : 0))
              .andThen((tx, item) -> {
                if (item.id() == 38) {
                  assertThatThrownBy(() -> group.kv().get(bytes("t/"), ReadOptions.at(begun)))
                      .isInstanceOf(ReadTimestampCompactedException.class);
                }
              }));

      assertThat(rows(table)).hasSize(40).allMatch(item -> item.raised() == 1);
    }
  }

  @Test
  void itTakesANewSnapshotIfItsProgressWasPutBack() {
    try (Instances app = new Instances(Setup.NODES)) {
      filled(app.kv(0), 4).remove(1);
      Table<Integer, Item> table = open(app.kv(0).withTimeout(Duration.ofSeconds(8)));
      byte[] progressKey = bytes("t/backfill/look");
      AtomicReference<byte[]> atStart = new AtomicReference<>();
      List<Integer> seen = new ArrayList<>();

      table.backfill(
          "look",
          (tx, item) -> {
            sleep(1_500); // fills a step
            atStart.compareAndSet(null, tx.get(progressKey));
            tx.onCommit(commit -> {
              seen.add(item.id());
              if (seen.size() == 2) {
                table.insert(new Item(1, 0, 0));
                app.kv(0).put(progressKey, requireNonNull(atStart.get()));
              }
            });
          });

      assertThat(seen).containsExactly(0, 2, 0, 1, 2, 3);
    }
  }

  @ParameterizedTest
  @EnumSource(Setup.class)
  void aRowWhoseActionOutlastsTheTimeoutIsNamed(Setup setup) {
    try (Instances app = new Instances(setup)) {
      Table<Integer, Item> patient = filled(app.kv(0), 3);
      Table<Integer, Item> table = open(app.kv(0).withTimeout(Duration.ofSeconds(2)));
      BiConsumer<Transaction, Item> slow = (tx, item) -> sleep(item.id() == 1 ? 2_500 : 0);

      assertThatThrownBy(() -> table.backfill("raise", slow.andThen(raising(table))))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContainingAll("failed at row 1", "timeout", "2000 ms");

      assertThat(patient.backfill("raise", slow.andThen(raising(patient)))).isEqualTo(2);
      assertThat(rows(table)).allMatch(item -> item.raised() == 1);
    }
  }

  @Test
  void anOutageIsNotBlamedOnARow() {
    try (Instances app = new Instances(Setup.NODES)) {
      filled(app.kv(0), 3);
      UnavailableException outage = new UnavailableException("no leader", null);
      AtomicBoolean isDown = new AtomicBoolean();
      Instances.Link failing =
          (method, store) -> {
            if (method.equals("transact") && isDown.get()) {
              throw outage;
            }
            return store.call();
          };
      Table<Integer, Item> table =
          open(Instances.through(app.kv(0).withTimeout(Duration.ofSeconds(2)), failing));

      assertThatThrownBy(() ->
              table.backfill("raise", (tx, item) -> sleep(isDown.getAndSet(true) ? 0 : 2_500)))
          .isSameAs(outage);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aForgottenOutcomeIsLoggedIfItsStepHasCallbacks(boolean hasCallbacks) {
    Logger logger = (Logger) LoggerFactory.getLogger(StepLoop.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try (ThrowawayGroup group = ThrowawayGroup.start(2, StableLeader::patient)) {
      filled(group.kv(), 5);
      String follower = followerOf(group);
      ReplicatedKv kv = group.kv().withTimeout(Duration.ofSeconds(3));
      Instances.Link forgetting =
          (method, store) -> {
            if (!method.equals("outcomeOf")) {
              return store.call();
            } else if (group.cluster().running().size() == 1) {
              group.cluster().start(follower);
            }
            assertThat(store.call()).isInstanceOf(RequestOutcome.Committed.class);
            return new RequestOutcome.Forgotten();
          };
      Table<Integer, Item> table = open(Instances.through(kv, forgetting));
      AtomicBoolean isStopped = new AtomicBoolean();
      AtomicInteger told = new AtomicInteger();

      table.backfill(
          "raise",
          (tx, item) -> {
            table.in(tx).update(item.id(), Item::raise);
            if (hasCallbacks) {
              tx.onCommit(commit -> told.incrementAndGet());
            }
            if (!isStopped.getAndSet(true)) {
              Instances.inAnotherThread(() -> group.cluster().stop(follower));
            }
          });

      assertThat(rows(table)).allMatch(item -> item.raised() == 1);
      assertThat(told).hasValue(0);
      assertThat(log.list)
          .filteredOn(event -> event.getFormattedMessage().contains("callbacks were skipped"))
          .hasSize(hasCallbacks ? 1 : 0);
    } finally {
      logger.detachAppender(log);
    }
  }

  private static String followerOf(ThrowawayGroup group) {
    String leader = group.node().id();
    return group.cluster().ids().stream().filter(id -> !id.equals(leader)).findAny().orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theCallbacksOfAStepThatCommitsAfterItsTimeoutRunOnce(boolean wrapsTransactions) {
    try (ThrowawayGroup group = ThrowawayGroup.start(2, StableLeader::patient)) {
      filled(group.kv(), 5);
      LocalCluster cluster = group.cluster();
      String follower = followerOf(group);
      ReplicatedKv kv = group.kv().withTimeout(Duration.ofSeconds(3));
      AtomicInteger questions = new AtomicInteger();
      Instances.Link healing =
          (method, store) -> {
            if (method.equals("outcomeOf") && questions.incrementAndGet() == 1) {
              cluster.start(follower);
            }
            return store.call();
          };
      ReplicatedKv linked = Instances.through(kv, healing);
      Table<Integer, Item> table =
          open(wrapsTransactions ? Decorated.withPlainTransactions(linked) : linked);
      AtomicInteger runs = new AtomicInteger();
      Thread caller = Thread.currentThread();
      List<Integer> told = new ArrayList<>();

      long handled =
          table.backfill(
              "tell",
              (tx, item) -> {
                tx.onCommit(
                    commit -> told.add(caller.equals(Thread.currentThread()) ? item.id() : -1));
                if (runs.incrementAndGet() == 1) {
                  Instances.inAnotherThread(() -> cluster.stop(follower));
                }
              });

      assertThat(questions).hasPositiveValue();
      assertThat(runs).as("the first run has committed").hasValue(5);
      assertThat(handled).isEqualTo(5);
      assertThat(told).containsExactly(0, 1, 2, 3, 4);
    }
  }
}
