// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The recipes of the guide to migrations. In each deployment, old and new instances write. */
@Tag("slow")
@Simulated
class MigrationsGuideTest {
  private static final int ROWS = 30;

  private final Random random = new Random(1);

  static final class Before {
    record User(long id, String name, int cents) {}
  }

  // guide: both
  // before: record User(long id, String name, int cents) {}
  record User(long id, String name, int cents, String given, String family, BigDecimal credit) {
    /** For all writes of step 1. */
    static User ofOld(long id, String name, int cents) {
      String[] parts = (Objects.toString(name, "") + " ").split(" ", 2);
      return new User(id, name, cents, parts[0], parts[1].strip(), BigDecimal.valueOf(cents, 2));
    }

    /** For all writes of step 3. */
    static User ofNew(long id, String given, String family, BigDecimal credit) {
      int cents = credit.movePointRight(2).intValueExact();
      return new User(id, (given + " " + family).strip(), cents, given, family, credit);
    }
  }

  static Table<Long, User> openUsers(ReplicatedKv kv) {
    return Table.builder("users", User.class, "id", Long.class)
        .added("given", null)
        .added("family", null)
        .added("credit", null)
        .open(kv);
  }

  static void fill(Table<Long, User> users, int attempt) {
    UnaryOperator<User> filled = user -> User.ofOld(user.id(), user.name(), user.cents());
    users.backfill("split-name-" + attempt, (tx, user) -> users.in(tx).update(user.id(), filled));
    Stream<User> all = users.entries().map(KvEntry::getValue).stream();
    if (!all.allMatch(user -> user.equals(filled.apply(user)))) {
      throw new IllegalStateException("some users are stale; pass the next number");
    }
  }

  // guide ends

  static final class After {
    record User(long id, String given, String family, BigDecimal credit) {}
  }

  @Test
  void aFieldIsSplitAndATypeIsChanged() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Map<Long, After.User> expected = new HashMap<>();
      IntConsumer model =
          n -> expected.put(idOf(n), new After.User(idOf(n), "A" + n, "B", creditOf(n)));
      Table<Long, Before.User> first =
          Table.builder("users", Before.User.class, "id", Long.class).open(kv);
      IntConsumer v0 = model.andThen(n -> first.put(new Before.User(idOf(n), "A" + n + " B", n)));
      IntStream.range(0, ROWS).forEach(v0);
      Table<Long, User> users = openUsers(kv);
      IntConsumer v1 = model.andThen(n -> users.put(User.ofOld(idOf(n), "A" + n + " B", n)));
      IntConsumer v3 =
          model.andThen(n -> users.put(User.ofNew(idOf(n), "A" + n, "B", creditOf(n))));
      Runnable oldFormIsRight =
          () ->
              assertThat(rows(first))
                  .hasSize(ROWS)
                  .allSatisfy(
                      row -> {
                        After.User user = requireNonNull(expected.get(row.id()));
                        assertThat(row.name()).isEqualTo(user.given() + " B");
                        assertThat(creditOf(row.cents())).isEqualTo(user.credit());
                      });

      deploy(v0, v1);
      during(v1, () -> fill(users, 1));
      deploy(v1, v3);

      deploy(v3, v1); // back to the start, one step at a time
      deploy(v1, v0);
      oldFormIsRight.run();
      deploy(v0, v1);
      assertThatIllegalStateException().isThrownBy(() -> fill(users, 1));
      during(v1, () -> fill(users, 2));
      deploy(v1, v3);
      oldFormIsRight.run();

      Table<Long, After.User> last =
          Table.builder("users", After.User.class, "id", Long.class)
              .added("given", null)
              .added("family", null)
              .added("credit", null)
              .removed("name", "")
              .removed("cents", 0)
              .open(kv);
      assertThat(rows(last)).containsExactlyInAnyOrderElementsOf(expected.values());
      IntConsumer v4 =
          model.andThen(n -> last.put(new After.User(idOf(n), "A" + n, "B", creditOf(n))));
      deploy(v3, v4);

      deploy(v4, v3); // back to step 3, which edits the rows of step 4 from their new fields
      for (User row : rows(openUsers(kv))) {
        users.update(row.id(), old -> User.ofNew(old.id(), old.given(), "B", old.credit()));
      }
      deploy(v3, v4);
      assertThat(rows(last)).containsExactlyInAnyOrderElementsOf(expected.values());
    }
  }

  private static BigDecimal creditOf(int cents) {
    return BigDecimal.valueOf(cents, 2);
  }

  // guide: rekey
  record Member(long id, String email, String phone) {} // in "members", by id

  record Account(String email, long id, String phone) { // in "accounts", by e-mail address
    static Account of(Member member) {
      return new Account(member.email(), member.id(), member.phone());
    }
  }

  static Table.Builder<String, Account> accounts() {
    return Table.builder("accounts", Account.class, "email", String.class)
        .uniqueIndex("by-id", "id");
  }

  /** Steps 1 and 2: the old table is the original. */
  record Copying(ReplicatedKv kv, Table<Long, Member> old, Table<String, Account> copy) {
    /** Saves a member, or removes it if it is null. */
    void write(long id, @Nullable Member member) {
      kv.transact(
          tx -> {
            if (member == null) {
              old.in(tx).remove(id);
            } else {
              old.in(tx).put(member);
            }
            copyRow(tx, id, member);
            return null;
          });
    }

    void migrate(int attempt) {
      copy.backfill("drop-stale-" + attempt, this::dropIfStale);
      old.backfill("copy-" + attempt, (tx, member) -> copyRow(tx, member.id(), member));
      compare(kv, old, copy);
    }

    private void copyRow(Transaction tx, long id, @Nullable Member member) {
      Account before = copy.in(tx).getBy("by-id", id);
      if (before != null) {
        copy.in(tx).remove(before.email());
      }
      if (member != null) {
        Account holder = copy.in(tx).get(member.email());
        if (holder != null && !dropIfStale(tx, holder)) {
          throw new IllegalStateException("members " + holder.id() + " and " + id + " collide");
        }
        copy.in(tx).insert(Account.of(member));
      }
    }

    /** The version before step 1 changes and removes originals, but not their copies. */
    private boolean dropIfStale(Transaction tx, Account account) {
      Member original = old.in(tx).get(account.id());
      boolean isStale = original == null || !original.email().equals(account.email());
      return isStale && copy.in(tx).remove(account.email());
    }
  }

  /** Compares both tables at one snapshot, in the order of the old key. */
  static void compare(ReplicatedKv kv, Table<Long, Member> old, Table<String, Account> copy) {
    ReadOptions at = ReadOptions.at(kv.readTimestamp());
    Iterator<Member> members = old.entries().with(at).map(KvEntry::getValue).stream().iterator();
    Iterator<Account> copies =
        copy.entriesBy("by-id").with(at).map(KvEntry::getValue).stream().iterator();
    while (members.hasNext()) {
      Member member = members.next();
      if (!copies.hasNext() || !copies.next().equals(Account.of(member))) {
        throw new IllegalStateException("the copy differs at member " + member.id());
      }
    }
    if (copies.hasNext()) {
      throw new IllegalStateException("account " + copies.next().id() + " has no original");
    }
  }

  // guide ends

  // guide: switched
  /** Step 3: the new table is the original, so none of its rows is stale. */
  record Switched(ReplicatedKv kv, Table<Long, Member> old, Table<String, Account> accounts) {
    void write(long id, @Nullable Member member) {
      kv.transact(
          tx -> {
            Account before = accounts.in(tx).getBy("by-id", id);
            if (before != null) {
              accounts.in(tx).remove(before.email());
            }
            if (member == null) {
              old.in(tx).remove(id);
            } else {
              accounts.in(tx).insert(Account.of(member)); // refuses a taken key
              old.in(tx).put(member);
            }
            return null;
          });
    }
  }

  // guide ends

  /** The versions of a service that changes its key, and the rows that they have acknowledged. */
  private static final class Service {
    final ReplicatedKv kv;
    final Table<Long, Member> old;
    final Map<Long, Member> expected = new HashMap<>();

    Service(ReplicatedKv kv) {
      this.kv = kv;
      old = members().uniqueIndex("by-phone", "phone").open(kv);
    }

    static Table.Builder<Long, Member> members() {
      return Table.builder("members", Member.class, "id", Long.class);
    }

    Table<String, Account> openAccounts() {
      return accounts().uniqueIndex("by-phone", "phone").open(kv);
    }

    Copying copying() {
      return new Copying(kv, old, accounts().open(kv));
    }

    IntConsumer v0() {
      return writer(
          (id, member) -> {
            if (member == null) {
              old.remove(id);
            } else {
              old.put(member);
            }
          });
    }

    IntConsumer v1() {
      return writer(copying()::write);
    }

    IntConsumer v3() {
      return writer(new Switched(kv, members().open(kv), openAccounts())::write);
    }

    IntConsumer v4() {
      Table<String, Account> accounts = openAccounts();
      return writer(
          (id, member) -> {
            accounts.entriesBy("by-id").under(id).removeAll();
            if (member != null) {
              accounts.insert(Account.of(member));
            }
          });
    }

    /** Only valid writes, which often take the address or the number that another row gave up. */
    private IntConsumer writer(BiConsumer<Long, @Nullable Member> version) {
      return n -> {
        long id = idOf(n);
        expected.remove(id);
        if (n / ROWS % 4 == 0) {
          version.accept(id, null);
        } else {
          Member member = new Member(id, free(n / 7, Member::email), free(n / 11, Member::phone));
          version.accept(id, member);
          expected.put(id, member);
        }
      };
    }

    private String free(int from, Function<Member, String> field) {
      return IntStream.iterate(from, n -> n + 1)
          .mapToObj(n -> String.valueOf(n % (ROWS + 1)))
          .filter(value -> expected.values().stream().map(field).noneMatch(value::equals))
          .findFirst()
          .orElseThrow();
    }

    void assertOldIsRight() {
      assertThat(rows(old)).containsExactlyInAnyOrderElementsOf(expected.values());
    }

    void assertNewIsRight() {
      assertThat(rows(accounts().open(kv)))
          .containsExactlyInAnyOrderElementsOf(
              expected.values().stream().map(Account::of).toList());
    }
  }

  @Test
  void rowsGetANewKeyThroughEachStepAndRollback() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Service service = new Service(kv);
      deploy(service.v0(), service.v0());

      // The first attempt reaches step 3, and is rolled back to the start.
      deploy(service.v0(), service.v1());
      during(service.v1(), () -> service.copying().migrate(1));
      deploy(service.v1(), service.v3());
      service.assertNewIsRight();
      deploy(service.v3(), service.v1());
      service.assertOldIsRight();
      service.assertNewIsRight();
      service.copying().copy().dropIndex("by-phone");
      deploy(service.v1(), service.v0());
      service.assertOldIsRight();
      kv.deletePrefix("accounts/".getBytes(UTF_8));

      deploy(service.v0(), service.v1());
      assertThatIllegalStateException()
          .as("the number of the abandoned attempt copies nothing")
          .isThrownBy(() -> service.copying().migrate(1));
      during(service.v1(), () -> service.copying().migrate(2));
      service.assertNewIsRight();
      deploy(service.v1(), service.v3());

      compare(kv, service.old, service.openAccounts());
      service.old.dropIndex("by-phone");
      deploy(service.v3(), service.v4());
      service.assertNewIsRight();
      deploy(service.v4(), service.v3());
      service.assertNewIsRight();
      deploy(service.v3(), service.v4());

      kv.deletePrefix("members/".getBytes(UTF_8));
      deploy(service.v4(), service.v4());
      service.assertNewIsRight();
    }
  }

  @Test
  void collidingKeysStopTheBackfillAndTheWrites() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      Service service = new Service(group.node().kv());
      List<Member> members =
          LongStream.range(0, ROWS)
              .mapToObj(id -> new Member(id, (id == 20 ? 7 : id) + "@", "" + id))
              .toList();
      service.old.insertAll(members);
      Copying both = service.copying();

      assertThatThrownBy(() -> both.migrate(1)).hasMessageContaining("members 7 and 20");
      assertThatThrownBy(() -> both.write(99, new Member(99, "9@", "99")))
          .hasMessageContaining("members 9 and 99");
      assertThat(rows(service.old)).isEqualTo(members);

      both.write(98, new Member(98, "25@", "98")); // collides with a row that has no copy yet
      both.write(20, new Member(20, "20@", "20"));
      assertThatThrownBy(() -> both.migrate(1)).hasMessageContaining("members 98 and 25");
      both.write(98, new Member(98, "98@", "98"));
      both.migrate(1);
      assertThat(rows(both.copy())).hasSize(ROWS + 1);

      Switched switched = new Switched(service.kv, service.old, both.copy());
      assertThatThrownBy(() -> switched.write(99, new Member(99, "9@", "99")))
          .isInstanceOf(DuplicateKeyException.class);
      compare(service.kv, service.old, both.copy());
    }
  }

  @Test
  void theComparisonFindsAChangedAMissingAndAnExtraRow() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      Copying both = new Service(group.node().kv()).copying();
      ThrowingCallable comparison = () -> compare(both.kv(), both.old(), both.copy());
      both.write(1, new Member(1, "a@", "1"));
      both.copy().put(new Account("a@", 1, "2"));
      assertThatThrownBy(comparison).hasMessageContaining("member 1");
      both.copy().remove("a@");
      assertThatThrownBy(comparison).hasMessageContaining("member 1");
      both.write(1, new Member(1, "a@", "1"));
      both.copy().put(new Account("b@", 2, "2"));
      assertThatThrownBy(comparison).hasMessageContaining("account 2");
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
              rows(old).stream().sorted(Comparator.comparing(Comment::article)).toList());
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
        new FutureTask<>(
            () -> {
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
