// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Plays the steps of a migration in a random order, beside the writes of four versions of a
 * service. Each read must show the rows of a plain map, or be refused. Between the steps come
 * corrected mappings, backfills, snapshots, early releases, and the drop of the old table. A second
 * migration follows.
 */
final class MigrationModel {
  static final int IDS = 6;
  static final int BONUS = 100_000;
  static final List<String> EMAILS = List.of("a@", "b@", "c@", "d@", "e@", "f@", "g@", "h@", "i@");

  enum Version {
    /** Uses the old shape, and does not know the migration. */
    ORIGINAL,
    OLD_SHAPE,
    NEW_SHAPE,
    /** Uses the new shape, and does not know the migration. */
    FINAL;

    boolean hasOldShape() {
      return this == ORIGINAL || this == OLD_SHAPE;
    }
  }

  enum Call {
    START,
    COMPLETE,
    ROLL_BACK
  }

  /** The store before the first release with the migration. */
  enum Origin {
    NEW,
    EMPTY_TABLE,
    ROWS
  }

  /**
   * The old shape has the key {@code id} and one name. The new one has the key {@code email}, and a
   * badge, which the mapping chooses.
   */
  record Person(long id, String email, String given, String family, int visits, String badge) {
    static Person ofName(long id, String email, String name, int visits, String badge) {
      String[] parts = name.split(" ", 2);
      return new Person(id, email, parts[0], parts[1], visits, badge);
    }

    String name() {
      return given + " " + family;
    }

    Person mapped(String newBadge) {
      return ofName(id, email, name(), visits, newBadge);
    }

    Person withBonus() {
      return new Person(id, email, given, family, visits + BONUS, badge);
    }

    Person inGold() {
      return new Person(id, email, given, family, visits, "gold");
    }
  }

  private record Snapshot(long timestamp, List<Person> rows) {}

  /** Throws {@link SchemaException} for a step that it refuses. */
  interface Service {
    void restart(Version version);

    /** Deploys the first release with the migration. */
    void declare();

    /** From now on, all instances map an old row to this badge. */
    void correctMapping(String badge);

    /** Runs the backfill with this name, which adds the bonus. */
    void payBonus(Version version, String name);

    /** Runs the backfill that makes each badge gold. */
    void gild();

    long timestamp();

    List<Person> readAt(Version version, long timestamp);

    /** Starts a release that only names the old table. */
    void deployLastRelease();

    void dropOldTable();

    /** Starts and completes the migration of the new table, and returns the rows of the third. */
    List<Person> migrateAgain(Collection<String> bonuses);

    void save(Version version, Person person);

    void remove(Version version, long id);

    /** All rows, in one of several ways. */
    List<Person> read(Version version, int way);

    /** Runs the pause, which may throw {@link Crash}, between the call's transactions. */
    void call(Call call, Runnable pause);

    /** Whether this version must get no refusal now. */
    boolean serves(Version version, boolean isWrite);
  }

  static final class Crash extends Error {
    private static final long serialVersionUID = 1L;
  }

  private final Service service;
  private final Random random;
  private final Map<Long, Person> rows = new TreeMap<>();
  private final List<String> history = new ArrayList<>();
  private final List<Snapshot> snapshots = new ArrayList<>();
  private final Set<String> paid = new HashSet<>();
  private String badge = "";
  private boolean isGilded;

  /** Whether a rollback discards the work of the backfill of badges. */
  private boolean hasGildedARow;

  private boolean isDropped;

  MigrationModel(Service service, long seed) {
    this.service = service;
    random = new Random(seed);
    history.add("seed " + seed);
  }

  /** Makes random steps, and then takes the migration to its end. */
  void play(int steps) {
    try {
      begin(pick(List.of(Origin.values())));
      for (int i = 0; i < steps; i++) {
        step(0);
      }
      call(Call.ROLL_BACK, () -> {});
      for (Person row : List.copyOf(rows.values())) {
        if (isShared(row)) {
          remove(Version.OLD_SHAPE, row.id());
        }
      }
      call(Call.START, () -> {});
      call(Call.COMPLETE, () -> {});
      assertThat(service.serves(Version.FINAL, true)).as("the migration has ended").isTrue();
      read(Version.FINAL);
      history.add("the second migration");
      assertThat(service.migrateAgain(paid)).containsExactlyInAnyOrderElementsOf(rows.values());
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(String.join("\n", history) + "\n" + e, e);
    }
  }

  private void begin(Origin origin) {
    history.add("origin " + origin);
    if (origin != Origin.NEW) {
      service.restart(Version.ORIGINAL);
    }
    if (origin == Origin.ROWS) {
      Person first = new Person(0, "a@", "Ann", "Li", 0, badge);
      service.save(Version.ORIGINAL, first);
      rows.put(first.id(), first);
      snapshots.add(new Snapshot(service.timestamp(), List.of(first)));
      if (random.nextBoolean()) {
        history.add("the last release comes first");
        assertThatThrownBy(service::deployLastRelease).isInstanceOf(SchemaException.class);
      }
    }
    service.declare();
    assertThat(service.serves(Version.NEW_SHAPE, true))
        .as("no call is needed")
        .isEqualTo(origin == Origin.NEW);
  }

  private void step(int depth) {
    forgetWhatOnlyTheNewShapeHad();
    // Nothing keeps the original release from creating a dropped table again.
    Version version = pick(List.of(Version.values()).subList(isDropped ? 1 : 0, 4));
    int kind = random.nextInt(-7, depth < 2 ? 20 : 16);
    if (kind < 0) {
      rareStep(version, depth);
    } else if (kind < 8) {
      save(version);
    } else if (kind < 10) {
      remove(version, random.nextInt(IDS));
    } else if (kind < 15) {
      read(version);
    } else if (kind < 16) {
      history.add("restart " + version);
      service.restart(version);
    } else {
      call(
          pick(List.of(Call.START, Call.START, Call.START, Call.ROLL_BACK, Call.COMPLETE)),
          () -> pause(depth));
    }
  }

  private void rareStep(Version version, int depth) {
    boolean isComplete = service.serves(Version.FINAL, true);
    switch (random.nextInt(10)) {
      case 0, 1 -> {
        if (depth == 0 && !service.serves(Version.NEW_SHAPE, false)) {
          badge = "badge " + history.size();
          history.add("the mapping gives " + badge);
          service.correctMapping(badge);
        }
      }
      case 2, 3 -> payBonus(version.hasOldShape() ? Version.OLD_SHAPE : Version.NEW_SHAPE);
      case 4 -> gild();
      case 5 -> snapshots.add(new Snapshot(service.timestamp(), List.copyOf(rows.values())));
      case 6 -> snapshots.forEach(snapshot -> readAt(version, snapshot));
      case 7 -> {
        history.add("the last release starts");
        assertThat(succeeds(service::deployLastRelease)).isEqualTo(isComplete);
      }
      case 8 -> {
        if (isComplete) {
          history.add("the old table is dropped");
          service.dropOldTable();
          isDropped = true;
        }
      }
      default -> {
        if (!isComplete) {
          history.add("the second migration comes too early");
          assertThat(succeeds(() -> service.migrateAgain(paid))).isFalse();
        }
      }
    }
  }

  private void payBonus(Version version) {
    String name = "bonus-" + random.nextInt(3);
    if (attempt(version, true, "pays " + name, () -> service.payBonus(version, name))
        && paid.add(name)) {
      rows.replaceAll((_, row) -> row.withBonus());
    }
  }

  private void gild() {
    if (attempt(Version.NEW_SHAPE, true, "gilds", service::gild) && !isGilded) {
      isGilded = true;
      hasGildedARow = rows.values().stream().anyMatch(row -> !row.equals(row.inGold()));
      rows.replaceAll((_, row) -> row.inGold());
    }
  }

  private void readAt(Version version, Snapshot snapshot) {
    history.add(version + " reads at " + snapshot.timestamp());
    succeeds(
        () -> assertRows(version, service.readAt(version, snapshot.timestamp()), snapshot.rows()));
  }

  private static boolean succeeds(Runnable step) {
    try {
      step.run();
      return true;
    } catch (SchemaException refusal) {
      return false;
    }
  }

  private static void assertRows(Version version, List<Person> read, Collection<Person> right) {
    assertThat(read)
        .containsExactlyInAnyOrderElementsOf(
            right.stream().map(row -> version.hasOldShape() ? row.mapped("") : row).toList());
  }

  private void pause(int depth) {
    if (random.nextInt(20) == 0) {
      throw new Crash();
    }
    while (random.nextInt(3) == 0) {
      step(depth + 1);
    }
  }

  private void call(Call call, Runnable pause) {
    history.add(call + " begins");
    try {
      service.call(call, pause);
      history.add(call + " returns");
    } catch (SchemaException | Crash e) {
      history.add(call + " ends with " + e);
    }
    forgetWhatOnlyTheNewShapeHad();
  }

  private void forgetWhatOnlyTheNewShapeHad() {
    if (!service.serves(Version.NEW_SHAPE, false)) {
      rows.replaceAll((_, row) -> row.mapped(badge));
      isGilded &= !hasGildedARow;
      hasGildedARow = false;
    }
  }

  private void save(Version version) {
    long id = random.nextInt(IDS);
    Person old = rows.get(id);
    Person name =
        old != null && random.nextBoolean()
            ? old
            : new Person(
                id,
                "",
                pick(List.of("Mary", "Mary Ann")),
                pick(List.of("Li", "van Dam")),
                0,
                "own");
    String email = old != null && random.nextBoolean() ? old.email() : pick(EMAILS);
    Person row = new Person(id, email, name.given(), name.family(), history.size(), name.badge());
    try {
      if (attempt(version, true, "saves " + row, () -> service.save(version, row))) {
        // The old shape cannot tell where a name is split, and must leave an unchanged one alone.
        Person split = old != null && old.name().equals(row.name()) ? old : row.mapped(badge);
        rows.put(
            id,
            version.hasOldShape()
                ? new Person(
                    id,
                    email,
                    split.given(),
                    split.family(),
                    row.visits(),
                    old == null ? badge : old.badge())
                : row);
      }
    } catch (DuplicateKeyException e) {
      assertThat(isShared(row)).as("%s has a reason", e).isTrue();
    }
  }

  private void remove(Version version, long id) {
    if (attempt(version, true, "removes " + id, () -> service.remove(version, id))) {
      rows.remove(id);
    }
  }

  private void read(Version version) {
    int way = random.nextInt(100);
    attempt(
        version,
        false,
        "reads in way " + way,
        () -> assertRows(version, service.read(version, way), rows.values()));
  }

  private boolean attempt(Version version, boolean isWrite, String what, Runnable step) {
    history.add(version + " " + what);
    try {
      step.run();
      return true;
    } catch (SchemaException e) {
      history.add("  refused");
      assertThat(service.serves(version, isWrite)).as("%s is a false alarm", e).isFalse();
      return false;
    }
  }

  private boolean isShared(Person row) {
    return rows.values().stream()
        .anyMatch(other -> other.id() != row.id() && other.email().equals(row.email()));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
