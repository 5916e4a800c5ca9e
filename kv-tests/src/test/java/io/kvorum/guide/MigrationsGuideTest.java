// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Migration;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The examples of the guide to migrations. In each deployment, old and new instances write. */
@Tag("slow")
@Simulated
class MigrationsGuideTest {
  private static final int ROWS = 30;

  private final Random random = new Random(1);

  // guide: shapes
  record Member(long id, String email, String name, int cents) {}

  record Account(String email, long id, String given, String family, BigDecimal credit) {
    static Account of(Member old) {
      String[] name = (old.name() + " ").split(" ", 2);
      BigDecimal credit = BigDecimal.valueOf(old.cents(), 2);
      return new Account(old.email(), old.id(), name[0], name[1].strip(), credit);
    }

    Member toMember() {
      int cents = credit.movePointRight(2).intValueExact();
      return new Member(id, email, (given + " " + family).strip(), cents);
    }
  }

  // guide ends

  private record Tables(Table<Long, Member> members, Table<String, Account> accounts) {}

  private static Tables declare(ReplicatedKv kv) {
    // javadoc: Migration
    Table<Long, Member> members = Table.builder("members", Member.class, "id", Long.class).open(kv);
    Table<String, Account> accounts =
        Table.builder("accounts", Account.class, "email", String.class)
            .uniqueIndex("by-id", "id")
            .migratedFrom(members, Account::of, Account::toMember)
            .usesOldTable() // a later release: usesNewTable()
            .open(kv);
    Migration migration = accounts.migration(); // start(), then complete() or rollBack()
    // javadoc ends
    assertThat(migration.phase()).isNotNull();
    return new Tables(members, accounts);
  }

  @Test
  void rowsGetANewKeyANewTypeAndASplitField() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Map<Long, Member> saved = new TreeMap<>();
      Function<Consumer<Member>, IntConsumer> writer =
          save ->
              n -> {
                Member member =
                    new Member(idOf(n), idOf(n) + "@", n % 2 == 0 ? "Cher" : "A B C", n);
                save.accept(member);
                saved.put(member.id(), member);
              };
      IntConsumer original =
          writer.apply(Table.builder("members", Member.class, "id", Long.class).open(kv)::put);
      IntStream.range(0, ROWS).forEach(original);

      Tables first = declare(kv);
      IntConsumer withOldTable = writer.apply(first.members()::put);
      deploy(original, withOldTable);
      assertThat(first.accounts().migration().dryRun()).isEmpty();
      during(withOldTable, first.accounts().migration()::start);

      Tables second = declare(kv);
      IntConsumer withNewTable = writer.apply(member -> second.accounts().put(Account.of(member)));
      deploy(withOldTable, withNewTable);
      assertThat(rows(first.members())).containsExactlyElementsOf(saved.values());
      during(withNewTable, second.accounts().migration()::complete);

      // guide: replaces
      Table<String, Account> last =
          Table.builder("accounts", Account.class, "email", String.class)
              .uniqueIndex("by-id", "id")
              .replaces("members")
              .open(kv);
      // guide ends
      deploy(withNewTable, writer.apply(member -> last.put(Account.of(member))));
      assertThat(rows(last))
          .map(Account::toMember)
          .containsExactlyInAnyOrderElementsOf(saved.values());
    }
  }

  // guide: sealed
  sealed interface Payment {}

  record Card(String number) implements Payment {}

  record Debit(String iban) implements Payment {}

  record Sale(long id, Payment payment) {}

  static Table<Long, Sale> openSales(ReplicatedKv kv) {
    return Table.builder("sales", Sale.class, "id", Long.class)
        .index("by-kind", "payment") // select with under(Card.class)
        .index("by-card", "payment.Card.number") // null for a Debit
        .open(kv);
  }

  // guide ends

  @Test
  void aSealedFieldIsIndexed() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      Table<Long, Sale> sales = openSales(group.kv());
      sales.insertAll(List.of(new Sale(1, new Card("42")), new Sale(2, new Debit("NO93"))));
      assertThat(sales.entriesBy("by-kind").under(Card.class).count()).isOne();
      assertThat(sales.entriesBy("by-card").under("42").count()).isOne();
    }
  }

  @Test
  void aBackfillChangesEachRowOnce() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      Table<Long, Member> members =
          Table.builder("members", Member.class, "id", Long.class).open(group.kv());
      members.put(new Member(1, "a@", "Ann", 7));

      for (int call = 0; call < 2; call++) {
        // guide: backfill
        UnaryOperator<Member> bonus = m -> new Member(m.id(), m.email(), m.name(), m.cents() + 500);
        members.backfill("bonus", (tx, member) -> members.in(tx).update(member.id(), bonus));
        // guide ends
      }

      assertThat(rows(members)).containsExactly(new Member(1, "a@", "Ann", 507));
    }
  }

  @Test
  void aRepeatedRequestPaysOnce() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.kv();
      String key = "request 1";
      for (long cents : new long[] {250, 999}) {
        // guide: idempotent
        record Receipt(String key, long cents) {}
        Table<String, Receipt> receipts =
            Table.builder("receipts", Receipt.class, "key", String.class).open(kv);

        Receipt answer =
            kv.transact(tx -> {
              Receipt receipt = receipts.in(tx).get(key);
              if (receipt == null) { // the first request with this key
                receipt = new Receipt(key, cents);
                receipts.in(tx).insert(receipt, Duration.ofDays(7));
                kv.counter("revenue").add(tx, cents);
              }
              return receipt;
            });
        // guide ends
        assertThat(answer.cents()).isEqualTo(250);
      }
      assertThat(kv.counter("revenue").get()).isEqualTo(250);
    }
  }

  record Comment(long id, long article, String text) {}

  @Test
  @Simulated(false) // the guide's client has real sockets
  void anIndexIsBuiltBeforeItsDeployment() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Table.Builder<Long, Comment> builder =
          Table.builder("comments", Comment.class, "id", Long.class);
      Table<Long, Comment> old = builder.open(kv);
      old.putAll(LongStream.range(0, 600).mapToObj(id -> new Comment(id, id % 7, "")).toList());
      IntConsumer v1 = n -> old.put(new Comment(idOf(n), n, ""));
      String seeds = group.cluster().address(group.node().id());

      during(
          v1,
          () -> {
            // guide: index
            try (KvorumClient client = KvorumClient.builder().seeds(seeds).start()) {
              Table.builder("comments", Comment.class, "id", Long.class)
                  .index("by-article", "article")
                  .open(client.kv()); // returns when the index is ready
            }
            // guide ends
          });

      long before = kv.readTimestamp();
      Table<Long, Comment> next = builder.index("by-article", "article").open(kv);
      assertThat(kv.entries(KeyRange.all()).stream().toList())
          .as("the open writes nothing")
          .isEqualTo(kv.scan(KeyRange.all(), 9_999, ReadOptions.at(before)));
      deploy(v1, n -> next.put(new Comment(idOf(n), n, "new")));
      assertThat(next.entriesBy("by-article").map(KvEntry::getValue).stream())
          .containsExactlyElementsOf(
              rows(old).stream().sorted(Comparator.comparingLong(Comment::article)).toList());
    }
  }

  private static long idOf(int write) {
    return write % ROWS;
  }

  /** Two versions write the same rows by turns. */
  private void deploy(IntConsumer older, IntConsumer newer) {
    for (int i = 0; i < 4 * ROWS; i++) {
      (random.nextBoolean() ? older : newer).accept(random.nextInt(10_000));
    }
  }

  /** The writer changes only half of the rows, so that the others need the work. */
  private void during(IntConsumer writer, Runnable work) throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    FutureTask<?> writes =
        new FutureTask<>(() -> {
          while (!isDone.get()) {
            writer.accept(2 * random.nextInt(5_000));
          }
          return true;
        });
    new Thread(writes).start();
    try {
      work.run();
    } finally {
      isDone.set(true);
      writes.get();
    }
  }

  private static <K, R extends Record> List<R> rows(Table<K, R> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }
}
