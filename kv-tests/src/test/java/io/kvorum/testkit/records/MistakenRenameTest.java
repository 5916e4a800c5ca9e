// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.inAnotherThread;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.Instances.together;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A version has declared a renamed field as a new one, and the next one corrects it. */
@Tag("slow")
@Simulated
class MistakenRenameTest {

  record Points(int id, int points) {}

  record Credit(int id, int credit) {}

  private static <R extends Record> Table.Builder<Integer, R> table(Class<R> type) {
    return Table.builder("t", type, "id", Integer.class);
  }

  private static Table.Builder<Integer, Points> old() {
    return table(Points.class).added("points", 0);
  }

  private static Table.Builder<Integer, Credit> mistaken() {
    return table(Credit.class).added("credit", 0);
  }

  private static Table.Builder<Integer, Credit> corrected() {
    return mistaken().renamed("points", "credit");
  }

  /** Row 1 has 500 points, and the returned version reads 0. */
  private static Table<Integer, Credit> makeMistake(ReplicatedKv kv) {
    old().open(kv).insert(new Points(1, 500));
    Table<Integer, Credit> wrong = mistaken().removed("points", 0).open(kv);
    wrong.insert(new Credit(2, 0));
    assertThat(wrong.get(1).credit()).isZero();
    return wrong;
  }

  /** A store that runs an action once, when the check has listed its rows. */
  private static ReplicatedKv duringCheck(ReplicatedKv kv, Runnable action) {
    AtomicBoolean isDone = new AtomicBoolean();
    return through(
        kv,
        (method, store) -> {
          Object result = store.call();
          if (method.equals("openCursor") && !isDone.getAndSet(true)) {
            inAnotherThread(action);
          }
          return result;
        });
  }

  private static void assertStopped(Table<Integer, Credit> wrong) {
    assertThatThrownBy(() -> wrong.put(new Credit(1, 7)))
        .isInstanceOf(SchemaException.class)
        .hasMessageContaining("field credit as the new name");
  }

  @ParameterizedTest
  @EnumSource
  void theCorrectionStopsOnlyTheMistakenVersion(Setup setup) throws Exception {
    try (Instances all = new Instances(setup)) {
      Table<Integer, Credit> wrong = makeMistake(all.kv(0));
      Table<Integer, Points> rolledBack = old().open(all.kv(1));
      Runnable meanwhile =
          () -> {
            assertStopped(wrong);
            rolledBack.put(new Points(3, 30));
            old().open(all.kv(1)).put(new Points(4, 40));
            assertThatThrownBy(() -> putByTool(all.kv(1))).isInstanceOf(SchemaException.class);
          };

      Table<Integer, Credit> right = corrected().open(duringCheck(all.kv(2), meanwhile));

      assertThat(right.entries().stream().map(row -> row.getValue().credit()))
          .containsExactly(500, 0, 30, 40);
      assertStopped(wrong);
      rolledBack.put(new Points(2, 20));
      assertThat(mistaken().open(all.kv(0)).get(2).credit()).isEqualTo(20);
      assertThat(all.keys("t/build/")).isEmpty();
    }
  }

  private static void putByTool(ReplicatedKv kv) {
    var rows = Schemas.of(kv).rows("t");
    kv.transact(tx -> rows.putAll(tx, List.of(Map.of("id", "1", "credit", "7"))));
  }

  @Test
  void instancesThatStartTogetherAllOpen() throws Exception {
    try (Instances all = new Instances(Setup.NODES)) {
      makeMistake(all.kv(0));

      together(8, i -> assertThat(corrected().open(all.kv(i)).get(1).credit()).isEqualTo(500));
    }
  }

  @Test
  void aValueOrAnIndexRefusesTheCorrectionAndTheNamedWayLeadsOut() {
    record Both(int id, int points, int credit) {}
    try (Instances all = new Instances(Setup.NODES)) {
      ReplicatedKv kv = all.kv(0);
      makeMistake(kv);
      Table<Integer, Credit> wrong = mistaken().index("i", "credit").open(kv);
      assertThatThrownBy(() -> corrected().index("i", "credit").open(kv))
          .hasMessageContainingAll("index \"i\"", "dropIndex");
      wrong.dropIndex("i");
      wrong.put(new Credit(2, 7));
      byte[] schema = kv.get(bytes("t/schema"));

      assertThatThrownBy(() -> corrected().open(kv))
          .isInstanceOf(SchemaException.class)
          .hasMessageContainingAll("row 2 has another value", "backfill");

      assertThat(kv.get(bytes("t/schema"))).isEqualTo(schema);
      assertThat(all.keys("t/build/")).isEmpty();
      wrong.put(new Credit(2, 8));
      Table<Integer, Both> both = table(Both.class).open(kv);
      both.update(2, row -> new Both(row.id(), row.points() + row.credit(), 0));
      assertThat(corrected().index("i", "credit").open(kv).entriesBy("i").under(8).count()).isOne();
    }
  }

  @Test
  void aMistakenVersionThatStartsDuringTheCheckLosesNoValue() {
    try (Instances all = new Instances(Setup.NODES)) {
      makeMistake(all.kv(0));
      Runnable restart = () -> mistaken().open(all.kv(1)).put(new Credit(1, 7));

      assertThatThrownBy(() -> corrected().open(duringCheck(all.kv(2), restart)))
          .hasMessageContaining("row 1 has another value");

      assertThat(mistaken().open(all.kv(0)).get(1).credit()).isEqualTo(7);
    }
  }

  @Test
  void aMistakenVersionThatIsStillOpeningAddsNoIndexOnItsField() {
    try (Instances all = new Instances(Setup.NODES)) {
      ReplicatedKv kv = all.kv(0);
      makeMistake(kv);
      ReplicatedKv duringFirstBuild = duringCheck(all.kv(1), () -> corrected().open(kv));
      var indexed = mistaken().index("first", "id").index("second", "credit");

      Throwable refusal = catchThrowable(() -> indexed.open(duringFirstBuild));

      corrected().open(kv).put(new Credit(3, 30));
      assertThat(refusal).isInstanceOf(SchemaException.class).hasMessageContaining("field credit");
      assertThat(indexed.open(kv).entriesBy("second").under(500).count()).isOne();
    }
  }

  @Test
  void writersGoOnAfterACheckThatHangsAndItIsNotAccepted() {
    try (Instances all = new Instances(Setup.NODES)) {
      Table<Integer, Credit> wrong = makeMistake(all.kv(0));
      Runnable hang =
          () -> {
            assertStopped(wrong);
            try {
              Instances.await(() -> all.keys("t/build/").isEmpty());
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
            wrong.put(new Credit(1, 7));
          };

      assertThatThrownBy(() -> corrected().open(duringCheck(all.kv(2), hang)))
          .hasMessageContaining("row 1 has another value");

      assertThat(wrong.get(1).credit()).isEqualTo(7);
    }
  }

  @Test
  void aFieldInACollectionIsCorrectedAndItsElementsCanBeEdited() {
    record Line(String sku, Optional<String> note) {}
    record Item(String sku, Optional<String> remark) {}
    record Old(int id, Map<String, List<Line>> carts) {}
    record New(int id, Map<String, List<Item>> carts) {}
    try (Instances all = new Instances(Setup.NODES)) {
      ReplicatedKv kv = all.kv(0);
      Table<Integer, Old> v1 = table(Old.class).open(kv);
      Table<Integer, New> wrong = table(New.class).removed("carts.note", null).open(kv);
      v1.put(new Old(1, Map.of("a", List.of(new Line("x", Optional.of("red"))))));
      wrong.put(new New(2, Map.of("a", List.of(new Item("y", Optional.of("blue"))))));
      var right = table(New.class).renamed("carts.note", "carts.remark");
      assertThatThrownBy(() -> right.open(kv)).hasMessageContaining("row 2 has another value");
      wrong.remove(2);

      Table<Integer, New> v3 = right.open(kv);

      assertThat(v3.get(1).carts().get("a")).containsExactly(new Item("x", Optional.of("red")));
      assertThatThrownBy(() -> wrong.remove(1)).isInstanceOf(SchemaException.class);
      v3.put(new New(1, Map.of("a", List.of(new Item("z", Optional.empty())))));
    }
  }
}
