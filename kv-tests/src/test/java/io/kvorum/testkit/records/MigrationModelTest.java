// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.MigrationModel.EMAILS;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.KvEntry;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Migration;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.MigrationException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.records.internal.tools.TableRemoval;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.records.MigrationModel.Call;
import io.kvorum.testkit.records.MigrationModel.Person;
import io.kvorum.testkit.records.MigrationModel.Version;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No order of a migration's steps loses or overwrites a row. See {@link MigrationModel}. */
@Tag("slow")
@KvorumTest
class MigrationModelTest {

  record Member(long id, String email, String name, int visits) {
    static Member of(Person person) {
      return new Member(person.id(), person.email(), person.name(), person.visits());
    }

    Person toPerson(String badge) {
      return Person.ofName(id, email, name, visits, badge);
    }
  }

  private final Set<Phase> seen = EnumSet.noneOf(Phase.class);

  @Test
  void eachStepGivesTheRightRowsOrARefusal(ReplicatedKv kv) {
    Random seeds = new Random(Seeds.of(MigrationModelTest.class));
    for (int run = 0; run < 60 * Integer.getInteger("kvorum.effort", 1); run++) {
      kv.deletePrefix(new byte[0]);

      new MigrationModel(new Service(kv), seeds.nextLong()).play(80);

      Schemas.of(kv).check("people", defect -> fail(defect.toString()));
    }
    assertThat(seen).containsExactly(Phase.values());
  }

  private static Table<Long, Member> members(ReplicatedKv kv) {
    return Table.builder("members", Member.class, "id", Long.class).index("by-id", "id").open(kv);
  }

  private static Table.Builder<String, Person> accounts() {
    return Table.builder("accounts", Person.class, "email", String.class)
        .uniqueIndex("by-id", "id");
  }

  private final class Service implements MigrationModel.Service {
    private final ReplicatedKv kv;
    private final Map<Version, Table<Long, Member>> members = new EnumMap<>(Version.class);
    private final Map<Version, Table<String, Person>> accounts = new EnumMap<>(Version.class);
    private @Nullable Migration observer;
    private String badge = "";

    Service(ReplicatedKv kv) {
      this.kv = kv;
    }

    private Table<String, Person> declare(ReplicatedKv store, Table<Long, Member> old) {
      return accounts().migratedFrom(old, row -> row.toPerson(badge), Member::of).open(store);
    }

    @Override
    public void declare() {
      observer = declare(kv, members(kv)).migration();
      List.of(Version.values()).forEach(this::restart);
    }

    @Override
    public void restart(Version version) {
      if (version == Version.FINAL) {
        accounts.put(version, accounts().open(kv));
        return;
      }
      Table<Long, Member> old = members(kv);
      members.put(version, old);
      if (version != Version.ORIGINAL) {
        accounts.put(version, declare(kv, old));
      }
    }

    @Override
    public void correctMapping(String newBadge) {
      badge = newBadge;
    }

    @Override
    public void payBonus(Version version, String name) {
      if (version.hasOldShape()) {
        Table<Long, Member> old = requireNonNull(members.get(version));
        old.backfill(name, (tx, row) -> old.in(tx).put(Member.of(row.toPerson("").withBonus())));
      } else {
        change(requireNonNull(accounts.get(version)), name, Person::withBonus);
      }
    }

    @Override
    public void gild() {
      change(requireNonNull(accounts.get(Version.NEW_SHAPE)), "gild", Person::inGold);
    }

    private static void change(
        Table<String, Person> table, String name, UnaryOperator<Person> change) {
      table.backfill(name, (tx, row) -> table.in(tx).update(row.email(), change));
    }

    @Override
    public long timestamp() {
      return kv.readTimestamp();
    }

    @Override
    public List<Person> readAt(Version version, long timestamp) {
      ReadOptions then = ReadOptions.at(timestamp);
      return version.hasOldShape()
          ? all(requireNonNull(members.get(version)).with(then)).stream()
              .map(row -> row.toPerson(""))
              .toList()
          : all(requireNonNull(accounts.get(version)).with(then));
    }

    private static <R extends Record> List<R> all(Table<?, R> table) {
      return table.entries().map(KvEntry::getValue).stream().toList();
    }

    @Override
    public void deployLastRelease() {
      accounts().replaces("members").open(kv);
    }

    @Override
    public void dropOldTable() {
      if (Schemas.of(kv).describe("members").isPresent()) {
        new TableRemoval(kv, "members").drop();
      }
      restart(Version.OLD_SHAPE);
    }

    @Override
    public List<Person> migrateAgain(Collection<String> bonuses) {
      Table<String, Person> people =
          Table.builder("people", Person.class, "email", String.class)
              .uniqueIndex("by-id", "id")
              .migratedFrom(declare(kv, members(kv)), same -> same, same -> same)
              .open(kv);
      people.migration().start();
      people.migration().complete();
      bonuses.forEach(name -> change(people, name, Person::withBonus));
      return all(people);
    }

    @Override
    public void save(Version version, Person person) {
      if (version.hasOldShape()) {
        requireNonNull(members.get(version)).put(Member.of(person));
        return;
      }
      atomically(
          kv,
          tx -> {
            Table<String, Person> table = requireNonNull(accounts.get(version)).in(tx);
            Person old = table.getBy("by-id", person.id());
            if (old != null && old.email().equals(person.email())) {
              table.update(old.email(), same -> person);
            } else {
              table.entriesBy("by-id").under(person.id()).removeAll();
              table.insert(person);
            }
          });
    }

    @Override
    public void remove(Version version, long id) {
      if (version.hasOldShape()) {
        requireNonNull(members.get(version)).remove(id);
      } else {
        requireNonNull(accounts.get(version)).entriesBy("by-id").under(id).removeAll();
      }
    }

    @Override
    public List<Person> read(Version version, int way) {
      List<Long> ids = LongStream.range(0, MigrationModel.IDS).boxed().toList();
      return version.hasOldShape()
          ? rows(requireNonNull(members.get(version)), ids, way).stream()
              .map(row -> row.toPerson(""))
              .toList()
          : List.copyOf(rows(requireNonNull(accounts.get(version)), EMAILS, way));
    }

    private <K, R extends Record> Collection<R> rows(Table<K, R> table, List<K> keys, int way) {
      return switch (way % 8) {
        case 0 -> keys.stream().map(table::get).filter(Objects::nonNull).toList();
        case 1 -> table.getAll(keys).values();
        case 2 -> kv.transact(tx -> table.in(tx).getAll(keys)).values();
        case 3 -> table.getAll(keys, ReadOptions.at(kv.readTimestamp())).values();
        case 4 -> table.entriesBy("by-id").map(KvEntry::getValue).stream().toList();
        case 5 -> table.entries().map(KvEntry::getValue).stream().toList();
        case 6 ->
            kv.transact(tx -> table.in(tx).entries().map(KvEntry::getValue).page(null, 99)).items();
        default -> table.entries().count() == 0 ? List.of() : rows(table, keys, 0);
      };
    }

    @Override
    public void call(Call call, Runnable pause) {
      AtomicReference<Runnable> beforeEach = new AtomicReference<>(() -> {});
      ReplicatedKv pausing =
          through(
              kv,
              (method, store) -> {
                if (method.equals("transact") || method.equals("deletePrefix")) {
                  beforeEach.get().run();
                }
                return store.call();
              });
      Migration migration = declare(pausing, members(pausing)).migration();
      List<String> collisions = migration.dryRun();
      assertThat(collisions).allMatch(problem -> problem.contains("collides"));
      beforeEach.set(pause);
      try {
        switch (call) {
          case START -> migration.start();
          case COMPLETE -> migration.complete();
          case ROLL_BACK -> migration.rollBack();
        }
      } catch (MigrationException e) {
        assertThat(e.problems()).allMatch(problem -> problem.contains("collides"));
      }
    }

    @Override
    public boolean serves(Version version, boolean isWrite) {
      Phase phase = requireNonNull(observer).phase();
      seen.add(phase);
      boolean hasSwitched = phase == Phase.COMPLETING || phase == Phase.COMPLETE;
      boolean hasRows = phase == Phase.READY || hasSwitched != version.hasOldShape();
      return switch (version) {
        case ORIGINAL -> isWrite ? phase == Phase.DECLARED : hasRows;
        case FINAL -> isWrite ? phase == Phase.COMPLETE : hasRows;
        default -> hasRows;
      };
    }
  }
}
