// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A new index on values that the constructor of a record computes. */
@KvorumTest
class ComputedFieldsTest {

  private static final Class<?> REFUSAL = InvalidArgumentException.class;

  private final ReplicatedKv kv;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  ComputedFieldsTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
  }

  @AfterEach
  void entriesAndRowsAgree() {
    Schemas.of(kv).check("t", defect -> fail(defect.toString()));
  }

  private static <R extends Record> Table.Builder<String, R> table(Class<R> type) {
    return Table.builder("t", type, "id", String.class);
  }

  record Plain(String id, String email, String name) {}

  record WithLogin(String id, String email, String name, String login) {
    WithLogin {
      login = email.toLowerCase(Locale.ROOT);
      name = name.strip();
    }
  }

  private static Table.Builder<String, WithLogin> withLogin() {
    return table(WithLogin.class).added("login", null);
  }

  @Test
  void theBuildStoresOnlyTheIndexedValuesAndKeepsTheExpiry() {
    Table<String, Plain> v1 = table(Plain.class).open(kv);
    v1.put(new Plain("a", "Ann@", " Ann "), Duration.ofHours(1));
    v1.put(new Plain("unreadable", null, ""));
    var expiry = v1.expiryOf("a");

    Table<String, WithLogin> v2 = withLogin().uniqueIndex("i", "login").open(kv);

    assertThat(v2.getBy("i", "ann@").id()).isEqualTo("a");
    assertThatThrownBy(() -> v2.put(new WithLogin("b", "ANN@", "", null)))
        .isInstanceOf(DuplicateKeyException.class);
    assertThat(v1.get("a")).isEqualTo(new Plain("a", "Ann@", " Ann "));
    assertThat(v1.expiryOf("a")).isEqualTo(expiry);
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructor
  void aStoredValueThatTheConstructorChangesIsRefusedUntilTheNamedBackfillHasRun() {
    record Lower(String id, String email, String name) {
      Lower {
        name = name == null ? "nobody" : name.toLowerCase(Locale.ROOT);
      }
    }
    Table<String, Plain> v1 = table(Plain.class).open(kv);
    v1.putAll(List.of(new Plain("a", "", null), new Plain("b", "", "Ann McDonald")));

    failsWithoutAChange(table(Lower.class).uniqueIndex("i", "name"), REFUSAL);
    failsWithoutAChange(table(Lower.class).index("i", "email", "name"), REFUSAL)
        .hasMessageContainingAll(
            "row \"b\"",
            "value of name.",
            "backfill(\"store-2\"",
            "update(row.id(), same -> same)");

    Table<String, Lower> v2 = table(Lower.class).open(kv);
    v2.backfill("store-2", (tx, row) -> v2.in(tx).update(row.id(), same -> same));
    assertThat(table(Lower.class).uniqueIndex("i", "name").open(kv).getBy("i", "ann mcdonald"))
        .isEqualTo(new Lower("b", "", "ann mcdonald"));
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructor
  void aChangeThatTheIndexIgnoresIsNoObstacle() {
    record Item(String id, String name, BigDecimal price, List<String> tags) {}
    record Tidy(String id, String name, BigDecimal price, List<String> tags) {
      Tidy {
        name = name.toLowerCase(Locale.ROOT);
        price = price.stripTrailingZeros();
        tags = tags.stream().sorted().toList();
      }
    }
    Item typed = new Item("a", "Tea", new BigDecimal("1.50"), List.of("z", "y"));
    Table<String, Item> v1 = table(Item.class).open(kv);
    v1.put(typed);

    Table<String, Tidy> v2 =
        table(Tidy.class).index("i", "lower(name)", "price", "tags[]").open(kv);

    assertThat(v2.entriesBy("i").under("tea", new BigDecimal("1.5")).count()).isEqualTo(2);
    assertThat(v1.get("a")).isEqualTo(typed);
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructors
  void aConstructorThatMovesOrStampsValuesIsRefused() {
    record Stamped(String id, String email, String name) {
      Stamped {
        name = Year.now(ZoneOffset.UTC).toString();
      }
    }
    record OtherKey(String id, String email, String name) {
      OtherKey {
        id = id.toUpperCase(Locale.ROOT);
      }
    }
    record Moving(String id, String email, String name) {
      Moving {
        if (email == null) {
          email = name;
          name = "";
        }
      }
    }
    table(Plain.class).open(kv).put(new Plain("a", null, "ann@"));

    failsWithoutAChange(table(Stamped.class).index("i", "name"), REFUSAL);
    failsWithoutAChange(table(OtherKey.class).index("i", "id"), REFUSAL);
    failsWithoutAChange(table(Moving.class).index("i", "email"), REFUSAL);
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructors
  void gapsInNestedRecordsAndCollectionsAreFilledAndNothingBesideThem() {
    record Line(String sku, String text) {}
    record Order(String id, Line first, List<Line> lines, List<String> tags) {}
    record Filling(String sku, String text) {
      Filling {
        text = text.strip();
        sku = sku == null ? "of " + text : sku;
      }
    }
    record Filled(String id, Filling first, List<Filling> lines, List<String> tags) {
      Filled {
        tags = tags.isEmpty() ? List.of("none") : tags;
      }
    }
    Table<String, Order> v1 = table(Order.class).open(kv);
    Line known = new Line("7", "milk ");
    v1.put(new Order("a", new Line(null, "tea "), List.of(known, new Line(null, " x")), List.of()));

    table(Filled.class).index("i", "first.sku", "lines[].sku").index("j", "tags[]").open(kv);

    assertThat(v1.get("a"))
        .isEqualTo(
            new Order(
                "a",
                new Line("of tea", "tea "),
                List.of(known, new Line("of x", " x")),
                List.of("none")));
  }

  @Test
  void aComputedValueThatAnotherUniqueIndexRefusesEndsTheBuild() {
    record Lax(String id, String email, String name, String login) {}
    table(Plain.class).open(kv).putAll(List.of(new Plain("a", "A@", ""), new Plain("b", "a@", "")));
    table(Lax.class).added("login", null).uniqueIndex("other", "login").open(kv);

    failsWithoutAChange(withLogin().index("i", "login"), DuplicateKeyException.class);
  }

  @Test
  void aBuildThatFailsAtItsLastRowHasChangedNone() {
    Table<String, Plain> v1 = table(Plain.class).open(kv);
    v1.putAll(
        IntStream.range(0, 520).mapToObj(i -> new Plain("k" + i, "U" + i + "@", "")).toList());
    v1.put(new Plain("z", "u0@", ""));
    failsWithoutAChange(withLogin().uniqueIndex("i", "login"), DuplicateKeyException.class);

    v1.put(new Plain("z", "z".repeat(70_000), ""));
    failsWithoutAChange(withLogin().index("i", "login", "email"), InvalidArgumentException.class);

    kv.put(bytes("t/row/z"), bytes("damaged"));
    failsWithoutAChange(withLogin().index("i", "login"), CodecException.class);
    v1.remove("z");
  }

  private AbstractThrowableAssert<?, ?> failsWithoutAChange(
      Table.Builder<?, ?> table, Class<?> failure) {
    List<KeyRange> content =
        List.of(KeyRange.prefix(bytes("t/row/")), KeyRange.prefix(bytes("t/index/")));
    List<List<KeyValue>> before = content.stream().map(range -> kv.scan(range, 1_000)).toList();
    var refusal = assertThatThrownBy(() -> table.open(kv)).isInstanceOf(failure);
    assertThat(content.stream().map(range -> kv.scan(range, 1_000)).toList().equals(before))
        .as("rows and indexes are unchanged")
        .isTrue();
    return refusal;
  }

  @Test
  void aBuildThatChangesNoRowListsTheRowsOnce() {
    table(Plain.class).open(kv).put(new Plain("a", "a@", "x"));
    int[] cursors = {0};
    Instances.Link counting =
        (method, store) -> {
          cursors[0] += method.equals("openCursor") ? 1 : 0;
          return store.call();
        };

    withLogin().uniqueIndex("i", "name").open(Instances.through(kv, counting));

    assertThat(cursors[0]).isOne();
  }
}
