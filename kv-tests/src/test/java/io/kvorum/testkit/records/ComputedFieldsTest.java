// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A new index on values that the constructor of a record computes. */
@KvorumTest
class ComputedFieldsTest {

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

  private String stored(String key) {
    return new String(kv.get(bytes(key)), UTF_8);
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
  void aConstructorThatStampsTheTimeFillsOnlyGaps() {
    record Visit(String id, Year seen) {}
    record Stamped(String id, Year seen) {
      Stamped {
        seen = Year.now(ZoneOffset.UTC);
      }
    }
    Table<String, Visit> v1 = table(Visit.class).open(kv);
    v1.putAll(List.of(new Visit("a", Year.of(1999)), new Visit("b", null)));

    Table<String, Stamped> v2 = table(Stamped.class).index("i", "seen").open(kv);

    assertThat(v1.get("a").seen()).isEqualTo(Year.of(1999));
    assertThat(v2.entriesBy("i").from(Year.of(2000)).stream().map(row -> row.getKey()))
        .containsExactly("b");
  }

  @Test
  void onlyADuplicateInTheNewIndexIsRefused() {
    Table<String, Plain> v1 = table(Plain.class).uniqueIndex("name", "name").open(kv);
    v1.putAll(List.of(new Plain("a", "Ann@", "x"), new Plain("b", "ANN@", " x")));
    v1.put(new Plain("c", "c".repeat(70_000), ""));

    assertThatThrownBy(() -> withLogin().uniqueIndex("i", "login").open(kv))
        .isInstanceOf(DuplicateKeyException.class);

    Table<String, WithLogin> v2 = withLogin().index("i", "login").index("j", "name").open(kv);
    assertThat(v2.entriesBy("i").under("ann@").count()).isEqualTo(2);
    assertThat(v1.get("b").name()).isEqualTo(" x");
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructors
  void aRowIsNeverReadDifferentlyAfterwardsAndKeepsItsKey() {
    record Growing(String id, String email, String name) {
      Growing {
        name += "!";
      }
    }
    record OtherKey(String id, String email, String name) {
      OtherKey {
        id = id.toUpperCase(Locale.ROOT);
      }
    }
    record Migrating(String id, String email, String name) {
      Migrating {
        if (email == null) {
          email = name;
          name = "";
        }
      }
    }
    table(Plain.class).open(kv).put(new Plain("a", null, "ann@"));
    String before = stored("t/row/a");

    table(Growing.class).index("i", "name").open(kv);
    table(OtherKey.class).index("j", "id").open(kv);
    assertThat(stored("t/row/a")).isEqualTo(before);

    assertThat(table(Migrating.class).uniqueIndex("k", "email").open(kv).getBy("k", "ann@"))
        .isEqualTo(new Migrating("a", "ann@", ""));
  }
}
