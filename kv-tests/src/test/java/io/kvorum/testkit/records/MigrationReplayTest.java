// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.through;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.records.Migration;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.MigrationException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.tools.TableRemoval;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Any store reaches any release, and all that a table remembers follows its rows. */
@KvorumTest
class MigrationReplayTest {

  record Order(long id, String email, int cents) {}

  record Priced(long id, String email, int cents, String currency) {
    Order toOrder() {
      return new Order(id, email, cents);
    }

    Priced plus(int more, String otherCurrency) {
      return new Priced(id, email, cents + more, otherCurrency);
    }
  }

  private record App(Table<Long, Order> orders, Table<Long, Priced> priced, Migration migration) {}

  private final ReplicatedKv kv;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  MigrationReplayTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
  }

  private static Table.Builder<Long, Order> orders() {
    return Table.builder("orders", Order.class, "id", Long.class);
  }

  private static Table.Builder<Long, Priced> priced() {
    return Table.builder("priced", Priced.class, "id", Long.class);
  }

  private static Table.Builder<Long, Priced> from(Table<Long, Order> old, String currency) {
    return priced()
        .migratedFrom(
            old, row -> new Priced(row.id(), row.email(), row.cents(), currency), Priced::toOrder);
  }

  private App app(ReplicatedKv store, String currency) {
    Table<Long, Order> old = orders().open(store);
    Table<Long, Priced> next = from(old, currency).open(store);
    return new App(old, next, next.migration());
  }

  private App withRows(int rows) {
    orders()
        .open(kv)
        .insertAll(LongStream.rangeClosed(1, rows).mapToObj(MigrationReplayTest::order).toList());
    return app(kv, "EUR");
  }

  private static Order order(long id) {
    return new Order(id, id + "@", 100);
  }

  private static <R extends Record> List<R> rows(Table<?, R> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  private static long change(Table<Long, Priced> table, String name, UnaryOperator<Priced> change) {
    return table.backfill(name, (tx, row) -> table.in(tx).update(row.id(), change));
  }

  private static long payBonus(Table<Long, Priced> table) {
    return change(table, "bonus", row -> row.plus(500, row.currency()));
  }

  private static long payOldBonus(Table<Long, Order> table) {
    return table.backfill(
        "bonus",
        (tx, row) -> table.in(tx).put(new Order(row.id(), row.email(), row.cents() + 500)));
  }

  private static void assertRefused(ThrowingCallable call, String... words) {
    assertThatThrownBy(call).isInstanceOf(SchemaException.class).hasMessageContainingAll(words);
  }

  private List<KeyValue> everything() {
    return kv.scan(KeyRange.all(), 10_000);
  }

  private List<String> keys(String prefix) {
    return kv.scan(KeyRange.prefix(bytes(prefix)), 100).stream()
        .map(entry -> new String(entry.key(), UTF_8))
        .toList();
  }

  /** Makes a call whose process dies once a condition holds. */
  private void crash(Consumer<Migration> call, BooleanSupplier when) {
    ReplicatedKv dying =
        through(
            kv,
            (method, store) -> {
              if (method.matches("transact|deletePrefix") && when.getAsBoolean()) {
                throw new MigrationModel.Crash();
              }
              return store.call();
            });
    assertThatThrownBy(() -> call.accept(app(dying, "EUR").migration))
        .isInstanceOf(MigrationModel.Crash.class);
  }

  @Test
  void aCorrectedMappingReplacesTheValuesAndTheKeysOfTheFirstOne() {
    Table<Long, Order> old = withRows(4).orders;
    Table.Builder<Long, Priced> shifted =
        Table.builder("shifted", Priced.class, "id", Long.class).uniqueIndex("by-email", "email");
    Migration first =
        shifted
            .migratedFrom(
                old,
                row ->
                    new Priced(
                        row.id() + 1,
                        row.email(),
                        row.cents(),
                        List.of("", "EUR", "EUR", "EUR").get((int) row.id())),
                row -> new Order(row.id() - 1, row.email(), row.cents()))
            .open(kv)
            .migration();
    assertThatThrownBy(first::start).isInstanceOf(MigrationException.class);

    Table<Long, Priced> corrected =
        shifted
            .migratedFrom(
                old, row -> new Priced(row.id(), row.email(), row.cents(), "NOK"), Priced::toOrder)
            .open(kv);
    old.remove(3L);
    corrected.migration().start();
    corrected.migration().complete();

    assertThat(rows(corrected))
        .containsExactly(
            new Priced(1, "1@", 100, "NOK"),
            new Priced(2, "2@", 100, "NOK"),
            new Priced(4, "4@", 100, "NOK"));
    assertThat(keys("orders/")).containsExactly("orders/schema");
  }

  @Test
  void aStartThatHasComparedDiscardedRowsDoesNotSwitchWithoutThem() {
    App app = withRows(3);
    AtomicInteger scans = new AtomicInteger();
    ReplicatedKv slow =
        through(
            kv,
            (method, store) -> {
              if (method.equals("reverseScan")
                  && scans.incrementAndGet() == 3) { // of the new table
                Migration other =
                    app(
                            through(
                                kv,
                                (name, call) -> {
                                  if (name.equals("reverseScan") && keys("priced/row/").isEmpty()) {
                                    throw new MigrationModel.Crash();
                                  }
                                  return call.call();
                                }),
                            "NOK")
                        .migration;
                assertThatThrownBy(other::start).isInstanceOf(MigrationModel.Crash.class);
              }
              return store.call();
            });

    app(slow, "EUR").migration.start();

    assertThat(scans).hasValueGreaterThan(3);
    assertThat(rows(app.priced)).hasSize(3);
  }

  @Test
  void aBackfillFollowsTheRowsInBothDirections() {
    App app = withRows(1);
    app.migration.start();
    assertThat(payBonus(app.priced)).isOne();
    assertThat(payOldBonus(app.orders)).isZero();
    app.migration.rollBack();
    assertThat(payOldBonus(app.orders)).isZero();
    app.migration.start();
    assertThat(payBonus(app.priced)).isZero();
    app.migration.complete();
    new TableRemoval(kv, "orders").drop();

    assertThat(payBonus(priced().open(kv))).isZero();
    assertThat(rows(app.priced)).containsExactly(new Priced(1, "1@", 600, "EUR"));
  }

  @Test
  void aBackfillThatARollbackHasKeptInPartIsRefused() {
    App app = withRows(1);
    app.migration.start();
    change(app.priced, "both", row -> row.plus(500, "NOK"));
    app.migration.rollBack();
    app.migration.start();

    assertRefused(() -> change(app.priced, "both", row -> row.plus(500, "NOK")), "a new name");
    assertThat(rows(app.priced)).containsExactly(new Priced(1, "1@", 600, "EUR"));
  }

  @Test
  void aBackfillOfTheOldTableThatHasFilledTheNewOneIsRefusedAfterARollback() {
    App app = withRows(1);
    Table<Long, Priced> next = app.priced;
    Consumer<String> fill =
        name ->
            app.orders.backfill(
                name, (tx, row) -> next.in(tx).update(row.id(), old -> old.plus(0, "NOK")));
    app.migration.start();
    fill.accept("fill");
    payOldBonus(app.orders);
    app.migration.rollBack();
    app.migration.start();

    assertRefused(() -> fill.accept("fill"), "a new name");
    assertThat(payOldBonus(app.orders)).isZero();
    fill.accept("again");
    app.migration.complete();
    assertThat(change(next, "again", row -> row.plus(1, "EUR"))).isZero();
    assertThat(rows(next)).containsExactly(new Priced(1, "1@", 600, "NOK"));
  }

  @Test
  void noTableIsGivenUpInTheMiddleOfItsBackfill() {
    App app = withRows(2);
    app.migration.start();
    assertThatThrownBy(() ->
        change(app.priced, "fill", row -> row.plus(0, List.of("", "NOK").get((int) row.id()))));
    app.migration.rollBack(); // it has only filled a new field
    app.migration.start();

    assertThatThrownBy(
        () -> change(app.priced, "bonus", row -> row.plus(500 / (2 - (int) row.id()), "EUR")));
    assertRefused(() -> payOldBonus(app.orders), "finish it there");
    assertRefused(app.migration::rollBack, "\"bonus\" is not complete");
    assertThat(payBonus(app.priced)).isOne();

    assertThatThrownBy(() ->
        app.orders.backfill(
            "mail", (_, row) -> assertThat(List.of(0, 1).get((int) row.id())).isOne()));
    assertRefused(app.migration::complete, "\"mail\" is not complete");
    app.orders.backfill("mail", (_, _) -> {});
    app.migration.complete();
    assertThat(rows(app.priced)).map(Priced::cents).containsExactly(600, 600);
  }

  @Test
  void aUniqueIndexDoesNotEndUnlessItIsDropped() {
    Table<Long, Order> old =
        orders().uniqueIndex("by-email", "email").uniqueIndex("pair", "id", "cents").open(kv);
    old.insert(order(1));
    Migration migration = from(old, "EUR").index("by-email", "email").open(kv).migration();
    migration.start();
    assertRefused(migration::complete, "unique index \"by-email\"", "dropIndex");

    from(old, "EUR").uniqueIndex("other-name", "lower(email)").open(kv);
    orders().uniqueIndex("by-cents", "cents").open(kv);
    assertRefused(migration::complete, "unique index \"by-cents\"");
    old.dropIndex("by-cents");
    migration.complete();
  }

  @Test
  void theDeletedOldTableTakesNoWrites() {
    App app = withRows(1);
    app.migration.start();
    app.migration.complete();
    kv.deletePrefix(bytes("orders/"));
    assertRefused(() -> app(kv, "EUR").orders.insert(order(2)), "use the new table");

    kv.deletePrefix(bytes("orders/"));
    Table<Long, Order> old = orders().open(kv);
    from(old, "EUR").openInBackground(kv);
    assertRefused(() -> old.insert(order(2)), "use the new table");

    kv.deletePrefix(bytes("orders/"));
    orders().open(kv).insert(order(2));
    assertRefused(() -> app(kv, "EUR"), "created again");
    assertThat(rows(from(orders().open(kv), "EUR").usesNewTable().open(kv))).hasSize(1);
  }

  @Test
  void aReadBeforeTheDeclarationThrows() {
    orders().open(kv).insert(order(1));
    ReadOptions before = ReadOptions.at(kv.readTimestamp());
    App app = app(kv, "EUR");
    app.migration.start();

    assertRefused(() -> app.priced.get(1L, before), "were in table \"orders\"");
    assertRefused(() -> app.priced.with(before).entries().count(), "were in table");
    assertThat(app.orders.get(1L, before)).isEqualTo(order(1));
  }

  @Test
  void theOldTableIsWholeOrEmptyAndGetsNoMarker() {
    App app = withRows(3);
    Table<Long, Order> unaware = orders().open(kv);
    app.migration.start();
    crash(Migration::complete, () -> app.migration.phase() == Phase.COMPLETING);
    app.priced.update(1L, row -> row.plus(1, "NOK"));
    assertThat(requireNonNull(unaware.entries().first()).getValue())
        .isEqualTo(new Order(1, "1@", 101));

    crash(Migration::complete, () -> keys("orders/row/").isEmpty());
    app.priced.insert(new Priced(4, "4@", 0, "NOK"));
    assertThat(keys("orders/")).containsExactly("orders/schema");
    assertRefused(() -> unaware.entries().first(), "use the new table");
  }

  @Test
  void storedMarkersGo() {
    App app = withRows(2);
    app.migration.start();
    crash(Migration::complete, () -> app.migration.phase() == Phase.COMPLETING);
    byte[] first = bytes("orders/row/0000000000000000001");
    kv.put(first, bytes("{}"), Duration.ofDays(30));
    app.priced.update(1L, row -> row.plus(1, "NOK"));
    app.migration.complete();
    kv.put(first, bytes("{}"), Duration.ofDays(30));
    app.migration.complete();

    assertThat(keys("orders/")).containsExactly("orders/schema");
    assertThat(rows(app.priced)).map(Priced::cents).containsExactly(101, 100);
  }

  @Test
  void aPageTokenBelongsToItsTable() {
    App app = withRows(3);
    String token = app.orders.entries().page(null, 1).next();
    app.migration.start();

    assertThat(app.orders.entries().page(token, 9).items()).hasSize(2);
    assertThatThrownBy(() -> app.priced.entries().page(token, 9))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aStoreThatHasNeverHadTheOldTableNeedsNoCall() {
    App either = app(kv, "EUR");
    either.priced.insert(new Priced(1, "1@", 100, "NOK"));
    assertThat(rows(either.orders)).containsExactly(order(1));

    kv.deletePrefix(new byte[0]);
    assertThat(from(orders().open(kv), "EUR").usesOldTable().open(kv).migration().phase())
        .isEqualTo(Phase.DECLARED);

    kv.deletePrefix(new byte[0]);
    from(orders().open(kv), "EUR").usesNewTable().open(kv).insert(new Priced(1, "1@", 1, ""));
    assertThat(priced().replaces("orders").open(kv).remove(1L)).isTrue();

    kv.deletePrefix(new byte[0]);
    priced().replaces("orders").open(kv).insert(new Priced(1, "1@", 1, ""));
    assertThat(rows(app(kv, "EUR").priced)).hasSize(1);
  }

  @Test
  void anOldTableThatIsOnlyEmptyNeedsACall() {
    Table<Long, Order> old = orders().open(kv);
    assertThat(app(kv, "EUR").migration.phase()).isEqualTo(Phase.DECLARED);
    old.insert(order(1));
    old.remove(1L);
    assertThat(from(old, "EUR").open(kv).migration().phase()).isEqualTo(Phase.DECLARED);
  }

  @Test
  void instancesThatStartTogetherOnANewStoreAllOpen() throws Exception {
    Table<Long, Order> ofFirst = orders().open(kv);
    Table<Long, Priced> second = from(orders().open(kv), "EUR").usesNewTable().openInBackground(kv);
    await(() -> !keys("priced/").isEmpty());
    from(ofFirst, "EUR").usesNewTable().open(kv);

    await(() -> isOpen(second));
  }

  private static boolean isOpen(Table<?, ?> table) {
    try {
      table.awaitOpen(Duration.ZERO);
      return true;
    } catch (UnavailableException e) {
      return false;
    }
  }

  private static Table.Builder<Long, Priced> third(Table<Long, Priced> second) {
    return Table.builder("third", Priced.class, "id", Long.class)
        .replaces("orders", "priced")
        .migratedFrom(second, same -> same, same -> same);
  }

  @Test
  void aStoreThatHasSkippedReleasesIsRefusedAndCatchesUp() {
    orders().open(kv).insert(order(1));
    Table.Builder<Long, Priced> last =
        Table.builder("third", Priced.class, "id", Long.class).replaces("orders", "priced");
    List<KeyValue> before = everything();
    assertRefused(() -> last.open(kv), "missed that migration", "migratedFrom", "tables drop");
    assertThat(everything()).isEqualTo(before);

    App app = app(kv, "EUR");
    Migration second = third(app.priced).open(kv).migration();
    assertRefused(second::dryRun, "is declared");
    for (Migration migration : List.of(app.migration, second)) {
      migration.start();
      assertRefused(() -> last.open(kv), "is ready");
      migration.complete();
    }
    assertThat(rows(last.open(kv))).containsExactly(new Priced(1, "1@", 100, "EUR"));
  }

  @Test
  void aStoreThatHasOnlyDeclaredTheMigrationCanGiveUpTheOldRows() {
    withRows(1);
    Table.Builder<Long, Priced> last = priced().replaces("orders");
    assertRefused(() -> last.open(kv), "is declared", "tables drop orders");
    new TableRemoval(kv, "orders").drop();

    last.open(kv).insert(new Priced(2, "2@", 1, "NOK"));
    assertThat(rows(last.open(kv))).map(Priced::id).containsExactly(2L);
    assertRefused(() -> app(kv, "EUR").orders.insert(order(3)), "use the new table");
  }

  @Test
  void aChainOfMigrationsNeedsNoCallInANewStore() {
    third(app(kv, "EUR").priced).usesNewTable().open(kv).insert(new Priced(1, "1@", 1, ""));

    assertThat(
            rows(
                Table.builder("third", Priced.class, "id", Long.class)
                    .replaces("orders", "priced")
                    .open(kv)))
        .hasSize(1);
  }

  @Test
  void aDryRunListsTheBadRowsAndChangesNothing() {
    Table<Long, Order> old = orders().open(kv);
    old.insertAll(
        List.of(
            order(1),
            new Order(2, "1@", 2),
            new Order(3, "3@", 100),
            new Order(4, "4@", -1),
            new Order(5, "5@", 5),
            new Order(6, "1@", 6)));
    Migration migration =
        Table.builder("by-email", Order.class, "email", String.class)
            .uniqueIndex("by-cents", "cents")
            .migratedFrom(
                old, row -> new Order(row.id(), row.email(), Math.abs(row.cents())), same -> same)
            .open(kv)
            .migration();
    long before = kv.readTimestamp();

    assertThat(migration.dryRun())
        .satisfiesExactly(
            line -> assertThat(line).contains("row 2 of", "collides with row 1"),
            line -> assertThat(line).contains("row 3 of", "with row 1", "index \"by-cents\""),
            line -> assertThat(line).contains("row 4 of", "changes field cents"),
            line -> assertThat(line).contains("row 6 of", "collides with row 1"));
    assertThat(everything()).isEqualTo(kv.scan(KeyRange.all(), 99, ReadOptions.at(before)));

    Table<Long, Order> undeclared = orders().open(kv);
    List.of(2L, 3L, 4L, 6L).forEach(undeclared::remove);
    assertThat(migration.dryRun()).isEmpty();
    migration.start();
    assertThat(migration.dryRun()).isEmpty();
  }

  @Test
  void aStartingInstanceInTheWrongPhaseIsNotReadyAndARunningOneReportsIt() throws Exception {
    App app = withRows(1);
    Table<Long, Priced> running = from(orders().open(kv), "EUR").usesOldTable().open(kv);
    running.awaitOpen(Duration.ZERO);
    assertThat(running.problem()).isEmpty();
    assertRefused(() -> from(app.orders, "EUR").usesNewTable().open(kv), "is declared");

    Table<Long, Priced> early = from(app.orders, "EUR").usesNewTable().openInBackground(kv);
    Migration migration = early.migration();
    assertThatThrownBy(() -> early.awaitOpen(Duration.ZERO)).hasMessageContaining("is declared");
    migration.start();
    await(() -> isOpen(early));
    assertThat(isOpen(app.orders)).isTrue();
    assertThatThrownBy(() -> orders().open(kv).awaitOpen(Duration.ZERO))
        .hasMessageContaining("migratedFrom");

    migration.complete();
    assertThat(isOpen(running)).isTrue();
    assertThat(running.problem().orElseThrow()).contains("use the new table");
    assertThat(early.problem()).isEmpty();
    assertRefused(() -> from(app.orders, "EUR").usesOldTable().open(kv), "use the new table");
    assertThatThrownBy(() -> priced().usesNewTable().open(kv))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aJobLosesNoAttemptToTheWrongPhase() throws Exception {
    App app = withRows(1);
    WorkQueue<Order> queue = WorkQueue.builder("q", Order.class).maxAttempts(1).open(kv);
    queue.enqueue(order(1));
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    try (Workers _ =
        queue.work(
            1,
            job -> {
              attempts.add(job.attempt());
              try {
                job.complete(tx -> app.priced.in(tx).remove(job.payload().id()));
              } catch (SchemaException e) {
                throw new IllegalStateException("wrapped by the handler", e);
              }
            })) {
      await(() -> attempts.size() > 2);
      app.migration.start();
      await(() -> queue.statistics().depth() == 0);
    }
    assertThat(attempts).containsOnly(1);
    assertThat(rows(app.orders)).isEmpty();
  }
}
