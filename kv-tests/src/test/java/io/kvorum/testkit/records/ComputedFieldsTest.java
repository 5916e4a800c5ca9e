// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.table.IndexBuilder;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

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

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructor
  void aReadersIndexKeepsOtherValuesAndOneWarningCountsTheirRows() {
    record Payment(String id, String method) {}
    record Reported(String id, String method) {
      Reported {
        method = method == null ? "cash" : method.strip().toLowerCase(Locale.ROOT);
        method = Set.of("card", "cash").contains(method) ? method : "other";
      }
    }
    Table<String, Payment> writer = table(Payment.class).open(kv);
    writer.putAll(
        List.of(
            new Payment("a", "voucher"),
            new Payment("b", " Card"),
            new Payment("c", null),
            new Payment("d", "")));

    assertThat(warningsOf(table(Reported.class).index("i", "method")))
        .singleElement()
        .asString()
        .contains("their number is 2.", "backfill(", "update(row.id(), same -> same)");

    assertThat(writer.entries().stream().map(row -> row.getValue().method()))
        .containsExactly("voucher", "card", "cash", "");
    Table<String, Reported> reader = table(Reported.class).index("i", "method").open(kv);
    assertThat(reader.entriesBy("i").under("voucher").count()).isOne();

    reader.backfill("store-i", (tx, row) -> reader.in(tx).update(row.id(), same -> same));
    assertThat(reader.entriesBy("i").under("other").count()).isEqualTo(2);
    assertThat(warningsOf(table(Reported.class).index("j", "method"))).isEmpty();
  }

  private List<String> warningsOf(Table.Builder<?, ?> table) {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(IndexBuilder.class);
    lines.start();
    logger.addAppender(lines);
    try {
      table.open(kv);
    } finally {
      logger.detachAppender(lines);
    }
    return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  record Address(String city, List<String> lines) {}

  record Customer(String id, Address address, String phone) {}

  record Label(String city, List<String> lines) {
    Label {
      city = city == null ? "Oslo" : city.strip();
      lines = lines.stream().limit(1).toList();
    }
  }

  record Labelled(String id, Label address, String phone) {
    Labelled {
      phone = phone.replace("-", "");
    }
  }

  @Test
  void onlyTheIndexedTextOfANestedRecordChanges() {
    Table<String, Customer> writer = table(Customer.class).open(kv);
    List<String> lines = List.of("c/o Lee", "third floor");
    writer.put(new Customer("a", new Address("Rome ", lines), "1-2"));
    writer.put(new Customer("b", new Address(null, lines), "3-4"));

    table(Labelled.class).index("i", "address.city", "phone").open(kv);

    assertThat(writer.get("a")).isEqualTo(new Customer("a", new Address("Rome", lines), "1-2"));
    assertThat(writer.get("b")).isEqualTo(new Customer("b", new Address("Oslo", lines), "3-4"));
  }

  @Test
  void aUniqueIndexReplacesAnyTextAndNothingBesideIt() {
    Table<String, Customer> writer = table(Customer.class).open(kv);
    Address address = new Address("Rome ", List.of("c/o Lee", "third floor"));
    writer.put(new Customer("a", address, "1-2"));

    Table<String, Labelled> v2 = table(Labelled.class).uniqueIndex("i", "phone").open(kv);

    assertThat(v2.getBy("i", "12").id()).isEqualTo("a");
    assertThat(writer.get("a")).isEqualTo(new Customer("a", address, "12"));
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructor
  void aGapChangesOnlyTheOtherFieldsThatTheRowNeedsToReadTheSame() {
    record Old(String id, String email, String name, Address address) {}
    record Moving(String id, String email, String name, Label address) {
      Moving {
        if (email == null || !email.equals(email.strip())) {
          email = email == null ? name : email.strip();
          name = "";
        }
      }
    }
    Table<String, Old> writer = table(Old.class).open(kv);
    Address address = new Address("Rome ", List.of("c/o Lee", "third floor"));
    writer.putAll(List.of(new Old("a", null, "ann@", address), new Old("b", "b@ ", "Bo", address)));

    assertThat(warningsOf(table(Moving.class).index("i", "email"))).hasSize(1);

    assertThat(writer.get("a")).isEqualTo(new Old("a", "ann@", "", address));
    assertThat(writer.get("b")).isEqualTo(new Old("b", "b@ ", "Bo", address));
  }

  @Test
  @SuppressWarnings("UnusedMethod") // the table calls the constructor
  void storedElementsKeepTheirNumberAndOrder() {
    record Post(String id, List<String> tags, Set<String> phones) {}
    record Tidy(String id, List<String> tags, Set<String> phones) {
      Tidy {
        tags =
            tags.isEmpty()
                ? List.of("none")
                : tags.stream().map(tag -> tag.toLowerCase(Locale.ROOT)).sorted().limit(2).toList();
        phones = phones.stream().map(phone -> phone.replace("-", "")).collect(Collectors.toSet());
      }
    }
    Table<String, Post> writer = table(Post.class).open(kv);
    writer.put(new Post("a", List.of("Zoo", "Raft", "Java"), Set.of("1-9", "12")));
    writer.put(new Post("b", List.of(), Set.of()));

    table(Tidy.class).index("i", "tags[]").uniqueIndex("j", "phones[]").open(kv);

    assertThat(writer.get("a"))
        .isEqualTo(new Post("a", List.of("Zoo", "raft", "java"), Set.of("12", "19")));
    assertThat(stored("t/row/a")).contains("[\"12\",\"19\"]");
    assertThat(writer.get("b").tags()).containsExactly("none");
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

  private void failsWithoutAChange(Table.Builder<?, ?> table, Class<?> failure) {
    KeyRange rows = KeyRange.prefix(bytes("t/row/"));
    List<KeyValue> before = kv.scan(rows, 1_000);
    assertThatThrownBy(() -> table.open(kv)).isInstanceOf(failure);
    assertThat(kv.scan(rows, 1_000).equals(before)).as("the rows are unchanged").isTrue();
    assertThat(kv.scan(KeyRange.prefix(bytes("t/index/")), 1)).isEmpty();
  }

  @Test
  void rowsThatAnotherUniqueIndexKeepsApartAreNoDuplicates() {
    Table<String, Plain> v1 = table(Plain.class).uniqueIndex("name", "name").open(kv);
    v1.putAll(List.of(new Plain("a", "a@", "x"), new Plain("b", "b@", " x")));

    assertThat(warningsOf(withLogin().uniqueIndex("i", "name"))).hasSize(1);

    assertThat(v1.get("b").name()).isEqualTo(" x");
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
