// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.Instances.together;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.FeedHandler;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Migration;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.MigrationException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.records.Instances.Setup;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The promises of a migration, and the reads of a deleted table. */
@KvorumTest
class MigrationTest {

  record Member(long id, String email, String name, String phone) {}

  record Name(String given, String family, String title) {}

  record Account(String email, long id, Name name, String phone) {
    static Account of(Member member) {
      String[] parts = member.name().split(" ", 2);
      return new Account(
          member.email(), member.id(), new Name(parts[0], parts[1].strip(), ""), member.phone());
    }

    Member toMember() {
      return new Member(id, email, name.given() + " " + name.family(), phone);
    }
  }

  /** An instance that declares the migration. */
  private record App(Table<Long, Member> members, Table<String, Account> accounts) {
    static App open(ReplicatedKv kv) {
      Table<Long, Member> members = oldTable().open(kv);
      return new App(members, newTable(members).open(kv));
    }

    Migration migration() {
      return accounts.migration();
    }
  }

  private final ReplicatedKv kv;
  private final App app;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  MigrationTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
    oldTable().open(kv); // an earlier release
    app = App.open(kv);
  }

  private static Table.Builder<Long, Member> oldTable() {
    return Table.builder("m", Member.class, "id", Long.class).index("by-name", "name");
  }

  private static Table.Builder<String, Account> newTable(Table<Long, Member> members) {
    return Table.builder("t", Account.class, "email", String.class)
        .uniqueIndex("by-phone", "phone")
        .migratedFrom(members, Account::of, Account::toMember);
  }

  private static Member member(long id) {
    return new Member(id, id + "@", "Ann Lee", "+" + id);
  }

  private static AbstractThrowableAssert<?, ?> assertRefused(ThrowingCallable call) {
    return assertThatThrownBy(call).isInstanceOf(SchemaException.class);
  }

  private List<KeyValue> everything() {
    return kv.scan(KeyRange.all(), 1_000);
  }

  @Test
  void aBackfillOfTheNewTableRunsAgainOnTheRowsOfASecondStart() {
    app.members.put(member(1));
    Account titled = new Account("1@", 1, new Name("Ann", "Lee", "Dr"), "+1");
    for (int start = 0; start < 2; start++) {
      app.migration().start();
      assertThat(app.accounts.backfill("title", (tx, row) -> app.accounts.in(tx).put(titled)))
          .isOne();
      assertThat(app.accounts.get("1@")).isEqualTo(titled);
      app.migration().rollBack();
    }
  }

  @Test
  void oneStartListsAllRowsThatCannotBeCopied() {
    app.members.putAll(
        List.of(
            member(1),
            new Member(2, "1@", "Bo Li", "+2"),
            new Member(3, "3@", "Cy Li", "+1"),
            new Member(4, null, "Di Li", "+4"),
            new Member(5, "5@", "Madonna", "+5"),
            new Member(6, "6@", "Ed  Li", "+6"),
            member(7)));
    kv.put(bytes("m/row/0000000000000000008"), bytes("damaged"));

    assertThat(catchThrowableOfType(MigrationException.class, app.migration()::start).problems())
        .satisfiesExactly(
            line -> assertThat(line).contains("row 2 of table \"m\" collides with row 1", "\"1@\""),
            line -> assertThat(line).contains("row 3 of", "unique index \"by-phone\""),
            line -> assertThat(line).contains("row 4 of", "email"),
            line -> assertThat(line).contains("row 5 of", "ArrayIndexOutOfBounds"),
            line -> assertThat(line).contains("row 6 of", "changes field name"),
            line -> assertThat(line).contains("row 8 of"));

    assertThat(app.migration().phase()).isEqualTo(Phase.COPYING);
    assertRefused(() -> app.accounts.get("1@"));
    assertRefused(app.migration()::complete);
    app.members.update(2L, old -> new Member(2, "1@", "Bo Li", "still in use"));
    LongStream.rangeClosed(2, 6).forEach(id -> app.members.put(member(id)));
    app.members.remove(8L);
    app.migration().start();
    assertThat(app.accounts.entries().count()).isEqualTo(7);
  }

  @Test
  void aStoredFieldThatTheRecordLacksIsNotLeftBehind() {
    record Newer(long id, String email, String name, String phone, Optional<String> note) {}
    Table.builder("m", Newer.class, "id", Long.class)
        .open(kv)
        .put(new Newer(1, "1@", "Ann Lee", "+1", Optional.of("nuts")));

    assertThatThrownBy(app.migration()::start)
        .isInstanceOf(MigrationException.class)
        .hasMessageContaining("would lose field note");

    newTable(oldTable().removed("note", null).open(kv)).open(kv).migration().start();
  }

  @Test
  void anEditOfTheOldRowKeepsWhatOnlyTheNewRowHolds() {
    app.migration().start();
    Name name = new Name("Mary Ann", "Smith", "Dr");
    app.accounts.insert(new Account("m@", 1, name, "+1"));

    app.members.update(1L, old -> new Member(1, "mary@", old.name(), "+2"));
    app.migration().start();

    assertThat(app.accounts.entries().map(KvEntry::getValue).stream())
        .containsExactly(new Account("mary@", 1, name, "+2"));
    app.members.put(new Member(1, "mary@", "Mary Jones", "+2"));
    assertThat(requireNonNull(app.accounts.get("mary@")).name())
        .isEqualTo(new Name("Mary", "Jones", "Dr"));
  }

  @Test
  void aRefusedWriteLeavesBothTablesAsTheyWereAlsoIfTheBodyGoesOn() {
    app.members.put(member(1), Duration.ofHours(1));
    app.members.put(member(2));
    app.migration().start();
    List<KeyValue> before = everything();
    var expiry = app.accounts.expiryOf("1@");
    Name name = new Name("Ann", "Lee", "");

    atomically(
        kv,
        tx -> {
          Table<Long, Member> members = app.members.in(tx);
          Table<String, Account> accounts = app.accounts.in(tx);
          Stream.<ThrowingCallable>of(
                  () -> members.put(new Member(1, "2@", "Ann Lee", "+1")),
                  () -> members.put(new Member(1, "new@", "Ann Lee", "+2")),
                  () -> accounts.insert(new Account("new@", 2, name, "+3")),
                  () -> accounts.put(new Account("1@", 3, name, "+2")),
                  () -> accounts.put(new Account("1@", 1, new Name("A", "B", ""), "+2")))
              .forEach(
                  write -> assertThatThrownBy(write).isInstanceOf(DuplicateKeyException.class));
          assertThatThrownBy(() -> members.put(new Member(1, "1@", "Madonna", "+1")))
              .isInstanceOf(InvalidArgumentException.class);
        });

    assertThat(everything()).isEqualTo(before);
    assertThat(app.accounts.expiryOf("1@")).isEqualTo(expiry).isEqualTo(app.members.expiryOf(1L));
  }

  @Test
  void aNewRowThatTheOldKeyCannotFindAgainIsRefused() {
    Table<String, Account> lower =
        Table.builder("lower", Account.class, "email", String.class)
            .migratedFrom(
                app.members,
                old ->
                    Account.of(
                        new Member(old.id(), old.email().toLowerCase(Locale.ROOT), old.name(), "")),
                Account::toMember)
            .open(kv);
    lower.migration().start();

    assertThatThrownBy(() -> lower.insert(new Account("A@", 1, new Name("A", "B", ""), "")))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("changes its key");
    assertRefused(app.migration()::start).hasMessageContaining("only one migration");
  }

  @Test
  void bothRowsHaveOneExpiry() {
    app.members.put(member(1), Duration.ofHours(1));
    app.migration().start();
    assertThat(app.accounts.expiryOf("1@")).isPresent().isEqualTo(app.members.expiryOf(1L));

    app.accounts.expireAfter("1@", Duration.ofHours(2));
    app.members.update(1L, old -> new Member(1, "new@", old.name(), old.phone()));
    assertThat(app.accounts.expiryOf("new@")).isPresent().isEqualTo(app.members.expiryOf(1L));

    app.members.put(member(1));
    assertThat(app.accounts.expiryOf("1@")).isEmpty();
  }

  @Test
  void aTwinTakesOverATimeToLiveThatItsTransactionHasSet() {
    app.migration().start();

    atomically(
        kv,
        tx -> {
          app.members.in(tx).put(member(1), Duration.ofHours(1));
          app.members.in(tx).update(1L, old -> new Member(1, "new@", old.name(), old.phone()));
        });

    assertThat(expireAt("t/row/new@")).isEqualTo(expireAt("m/row/0000000000000000001"));
  }

  private long expireAt(String key) {
    return kv.transact(tx -> tx.expireAt(bytes(key)));
  }

  @Test
  void tablesThatDifferAreNotCompleted() {
    app.members.putAll(List.of(member(1), member(2), member(3)));
    app.migration().start();
    kv.delete(bytes("m/row/0000000000000000001"));
    kv.put(
        bytes("m/row/0000000000000000002"),
        bytes("{\"id\":2,\"email\":\"2@\",\"name\":\"Ann Lee\",\"phone\":\"other\"}"));

    assertThatThrownBy(app.migration()::complete)
        .isInstanceOf(MigrationException.class)
        .hasMessageContainingAll("row 2 of table \"m\" differs", "\"1@\" of table \"t\" has no");

    assertThat(app.members.get(3L)).isEqualTo(member(3));
    app.accounts.putAll(List.of(Account.of(member(1)), Account.of(member(2))));
    app.migration().complete();
  }

  @Test
  void noRepeatedCallEmptiesTheNewTableAfterTheOldOneWasDeleted() {
    app.members.put(member(1));
    app.migration().start();
    kv.deletePrefix(bytes("m/"));
    App restarted = App.open(kv);

    restarted.migration().start();
    assertRefused(restarted.migration()::rollBack).hasMessageContaining("deleted or undone");
    assertRefused(() -> restarted.accounts.remove("1@"));
    restarted.migration().complete();

    assertThat(restarted.accounts.remove("1@")).isTrue();
  }

  @Test
  void theOldTableIsFreedAfterTheNewOneWasDeleted() {
    app.members.put(member(1));
    app.migration().start();
    kv.deletePrefix(bytes("t/"));
    App restarted = App.open(kv);
    assertRefused(() -> restarted.members.put(member(2))).hasMessageContaining("rollBack()");

    restarted.migration().rollBack();

    oldTable().open(kv).put(member(2));
    restarted.migration().start();
    assertThat(restarted.accounts.entries().count()).isEqualTo(2);
  }

  @Test
  void aMigratedTableCanBeMigratedAgainButNoUsedTableBecomesATarget() {
    app.members.put(member(1));
    Table<String, Account> next =
        Table.builder("next", Account.class, "email", String.class)
            .uniqueIndex("by-phone", "phone")
            .migratedFrom(app.accounts, same -> same, same -> same)
            .open(kv);
    assertRefused(next.migration()::start);
    app.migration().start();
    app.migration().complete();

    next.migration().start();
    app.accounts.put(Account.of(member(2)));
    next.migration().complete();

    assertThat(next.entries().count()).isEqualTo(2);
    assertRefused(() -> oldTable().migratedFrom(next, Account::toMember, Account::of).open(kv))
        .hasMessageContaining("needs a new table");
  }

  @Test
  void toolsWriteNeitherTableOfARunningMigration() {
    app.migration().start();
    var rows = Schemas.of(kv).rows("m");
    var row = Map.of("id", "1", "email", "a@", "name", "A B", "phone", "");

    assertRefused(() -> kv.transact(tx -> rows.putAll(tx, List.of(row))))
        .hasMessageContaining("declares it");
  }

  @Test
  void aPastReadOfTheNewTableNeverShowsAPartOfTheRows() {
    app.members.putAll(List.of(member(1), new Member(2, "1@", "Bo Li", "+2")));
    assertThatThrownBy(app.migration()::start).isInstanceOf(MigrationException.class);
    ReadOptions copying = ReadOptions.at(kv.readTimestamp());
    app.members.put(member(2));
    app.migration().start();
    ReadOptions ready = ReadOptions.at(kv.readTimestamp());
    app.migration().complete();

    assertRefused(() -> app.accounts.entries().with(copying).first());
    assertRefused(() -> app.accounts.get("2@", copying));
    assertThat(app.members.entries().with(ready).count()).isEqualTo(2);
    assertThat(app.members.get(2L, ready)).isEqualTo(member(2));
    assertThat(app.accounts.get("3@")).isNull();
  }

  @Test
  void tablesThatOpenInTheBackgroundWriteEachOther() {
    app.migration().start();
    Table<Long, Member> members = oldTable().open(kv);
    Table<String, Account> accounts = newTable(members).openInBackground(kv);

    members.put(member(1));

    assertThat(accounts.get("1@")).isEqualTo(Account.of(member(1)));
  }

  @Test
  void eachReadOfADeletedOrReplacedTableThrows() {
    ReadOptions beforeTheTable = ReadOptions.at(kv.readTimestamp());
    Table.Builder<Long, Member> plain = Table.builder("plain", Member.class, "id", Long.class);
    assertThat(plain.open(kv).get(1L, beforeTheTable)).isNull();
    assertThat(plain.open(kv).entries().with(beforeTheTable).count()).isZero();
    List<Function<Table<Long, Member>, ?>> reads =
        List.of(
            table -> table.get(1L),
            table -> table.get(1L, ReadOptions.linearizable()),
            table -> table.getAll(List.of(1L)),
            table -> table.getEntry(1L),
            table -> table.expiryOf(1L),
            table -> table.update(1L, same -> same),
            table -> table.entries().first(),
            table -> table.entries().page(null, 5),
            table -> table.entries().stream().toList(),
            table -> table.entries().count(),
            table -> table.entries().removeAll(),
            table -> kv.transact(tx -> table.in(tx).get(1L)),
            table -> kv.transact(tx -> table.in(tx).entries().stream().toList()));
    app.members.put(member(1));
    var ofDeleted = reads.stream().map(any -> plain.open(kv)).toList();
    var ofReplaced = reads.stream().map(any -> oldTable().open(kv)).toList();

    kv.deletePrefix(bytes("plain/"));
    app.migration().start();
    app.migration().complete();

    for (int i = 0; i < reads.size(); i++) {
      int at = i;
      assertRefused(() -> reads.get(at).apply(ofDeleted.get(at))).hasMessageContaining("deleted");
      assertRefused(() -> reads.get(at).apply(ofReplaced.get(at)))
          .hasMessageContaining("use the new table");
    }
  }

  @Test
  void aFeedOfTheOldTableKeepsItsCopy() throws Exception {
    app.members.put(member(1));
    app.migration().start();
    List<String> seen = new CopyOnWriteArrayList<>();
    AtomicInteger starts = new AtomicInteger();
    var handler =
        new FeedHandler<Long, Member>() {
          private long position;

          @Override
          public long position() {
            starts.incrementAndGet();
            return position;
          }

          @Override
          public void reload(Stream<MapChange<Long, Member>> entries, long at) {
            apply(entries.toList(), at);
          }

          @Override
          public void apply(List<MapChange<Long, Member>> changes, long at) {
            changes.forEach(change -> seen.add(change.key() + (change.isRemoval() ? " gone" : "")));
            position = at;
          }
        };
    try (var _ = app.members.feed(handler)) {
      await(() -> !seen.isEmpty());
      app.accounts.remove("1@");
      app.accounts.put(Account.of(member(2)));
      await(() -> seen.size() == 3);
      int before = starts.get();

      app.migration().complete();

      await(() -> starts.get() > before);
      assertThat(seen).containsExactly("1", "1 gone", "2");
    }
  }

  @Test
  void aRollbackThatWasOvertakenDeletesNothing() {
    app.members.put(member(1));
    app.migration().start();
    AtomicBoolean hasPaused = new AtomicBoolean();
    App slow =
        App.open(
            through(
                kv,
                (method, store) -> {
                  Object result = store.call();
                  if (method.equals("openCursor") && !hasPaused.getAndSet(true)) {
                    app.migration().rollBack();
                    app.migration().start();
                    app.migration().complete();
                  }
                  return result;
                }));

    slow.migration().rollBack();

    assertThat(hasPaused).isTrue();
    assertThat(app.accounts.getBy("by-phone", "+1")).isEqualTo(Account.of(member(1)));
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = {"CLIENTS", "SPREAD"})
  void instancesMigrateTogetherBesideWriters(Setup setup) throws Exception {
    try (Instances all = new Instances(setup)) {
      App.open(all.kv(0))
          .members
          .putAll(LongStream.range(0, 1_200).mapToObj(MigrationTest::member).toList());

      together(
          4,
          i -> {
            App own = App.open(all.kv(i));
            if (i < 2) {
              own.migration().start();
            }
            for (long id = i; id < 1_200; id += 40) {
              own.members.update(id, old -> new Member(old.id(), "x" + old.email(), "Bo Li", null));
            }
          });
      together(2, i -> App.open(all.kv(i + 1)).migration().complete());

      assertThat(
              App.open(all.kv(2)).accounts.entries().map(row -> row.getValue().toMember()).stream())
          .containsExactlyInAnyOrderElementsOf(
              LongStream.range(0, 1_200)
                  .mapToObj(id ->
                      id % 40 < 4 ? new Member(id, "x" + id + "@", "Bo Li", null) : member(id))
                  .toList());
      List.of("m", "t")
          .forEach(name -> Schemas.of(all.kv(0)).check(name, defect -> fail(defect.toString())));
      assertThat(all.keys("m/index/")).isEmpty();
      assertThat(all.keys("m/backfill/")).isEmpty();
    }
  }
}
