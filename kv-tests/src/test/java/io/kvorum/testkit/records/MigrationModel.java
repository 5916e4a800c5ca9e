// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Plays the steps of a migration in a random order, beside the writes of four versions of a
 * service. Each read must show the rows of a plain map, or be refused.
 */
final class MigrationModel {
  static final int IDS = 6;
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

  /** The old shape has the key {@code id} and one name. The new one has the key {@code email}. */
  record Person(long id, String email, String given, String family, int visits) {
    static Person ofName(long id, String email, String name, int visits) {
      String[] parts = name.split(" ", 2);
      return new Person(id, email, parts[0], parts[1], visits);
    }

    String name() {
      return given + " " + family;
    }

    Person inOldShape() {
      return ofName(id, email, name(), visits);
    }
  }

  /** Throws {@link SchemaException} for a step that it refuses. */
  interface Service {
    void restart(Version version);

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

  MigrationModel(Service service, long seed) {
    this.service = service;
    random = new Random(seed);
    history.add("seed " + seed);
  }

  /** Makes random steps, and then takes the migration to its end. */
  void play(int steps) {
    try {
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
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(String.join("\n", history) + "\n" + e, e);
    }
  }

  private void step(int depth) {
    forgetWhatOnlyTheNewShapeHad();
    Version version = pick(List.of(Version.values()));
    int kind = random.nextInt(depth < 2 ? 20 : 16);
    if (kind < 8) {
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
      rows.replaceAll((id, row) -> row.inOldShape());
    }
  }

  private void save(Version version) {
    long id = random.nextInt(IDS);
    Person old = rows.get(id);
    Person name =
        old != null && random.nextBoolean()
            ? old
            : new Person(
                id, "", pick(List.of("Mary", "Mary Ann")), pick(List.of("Li", "van Dam")), 0);
    String email = old != null && random.nextBoolean() ? old.email() : pick(EMAILS);
    Person row = new Person(id, email, name.given(), name.family(), history.size());
    try {
      if (attempt(version, true, "saves " + row, () -> service.save(version, row))) {
        // The old shape cannot tell where a name is split, and must leave an unchanged one alone.
        Person split = old != null && old.name().equals(row.name()) ? old : row.inOldShape();
        rows.put(
            id,
            version.hasOldShape()
                ? new Person(id, email, split.given(), split.family(), row.visits())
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
        () ->
            assertThat(service.read(version, way))
                .containsExactlyInAnyOrderElementsOf(
                    rows.values().stream()
                        .map(row -> version.hasOldShape() ? row.inOldShape() : row)
                        .toList()));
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
