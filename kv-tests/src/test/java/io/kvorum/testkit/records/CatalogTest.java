// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The access to tables without their classes must agree with the typed one. */
@KvorumTest
final class CatalogTest {

  enum Size {
    SMALL,
    LARGE
  }

  record Inner(@Nullable String text, int number) {}

  record Key(
      @Nullable String text,
      @Nullable Boolean flag,
      @Nullable Integer small,
      @Nullable Long large,
      @Nullable Double real,
      @Nullable BigDecimal decimal,
      @Nullable LocalDate day,
      @Nullable Duration span,
      @Nullable UUID uuid,
      @Nullable Instant time,
      @Nullable Size size,
      @Nullable Inner inner) {}

  record Wide(Key id, Set<Long> set, Map<Size, List<Inner>> map) {}

  record User(long id, String email, String city) {}

  record Newer(long id, String email, String town, int points) {}

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  private static Table<Long, User> users(ReplicatedKv kv, String name) {
    return Table.builder(name, User.class, "id", Long.class).uniqueIndex("email", "email").open(kv);
  }

  private static Table.Builder<Long, Newer> newer(String name) {
    return Table.builder(name, Newer.class, "id", Long.class)
        .renamed("city", "town")
        .added("points", 7);
  }

  @Test
  void aCopyHasTheBytesOfTheTypedRows(ReplicatedKv kv) {
    Table<Key, Wide> typed =
        Table.builder("typed", Wide.class, "id", Key.class).index("i", "id.day").open(kv);
    Table.builder("copy", Wide.class, "id", Key.class).index("i", "id.day").open(kv);
    Random random = new Random(1);
    Instances.atomically(
        kv,
        tx ->
            IntStream.range(0, 100)
                .forEach(i ->
                    typed
                        .in(tx)
                        .put(
                            new Wide(
                                key(random),
                                Set.of(9L, 10L),
                                Map.of(Size.LARGE, List.of(new Inner(null, i)))))));
    List<Rows.Row> rows = Schemas.of(kv).rows("typed").list().stream().toList();
    Rows copy = Schemas.of(kv).rows("copy");

    kv.transact(tx -> copy.putAll(tx, rows.stream().map(Rows.Row::fields).toList()));

    assertThat(rows)
        .hasSize(100)
        .allSatisfy(row -> assertThat(copy.key(row.keyText())).isEqualTo(row.key()));
    for (String part : List.of("/row/", "/index/")) {
      assertThat(stored(kv, "copy" + part)).isEqualTo(stored(kv, "typed" + part));
    }
  }

  record Measured(long id, float one, Set<Float> set, Map<Double, Double> map) {}

  @Test
  void theDigitsThatJava17HasStoredAreNoChangeOfARow(ReplicatedKv kv) {
    Table.builder("measured", Measured.class, "id", Long.class)
        .open(kv)
        .put(new Measured(1, 1e11f, Set.of(1e11f, 2f), Map.of(2e23, 2e23)));
    Rows rows = Schemas.of(kv).rows("measured");
    Map<String, Object> fields = rows.list().stream().toList().getFirst().fields();
    KeyValue entry = stored(kv, "measured/row/").getFirst();
    String old =
        new String(entry.value(), UTF_8)
            .replace("[1.0E11,2.0]", "[2.0,9.9999998E10]")
            .replace("1.0E11", "9.9999998E10")
            .replace("2.0E23", "1.9999999999999998E23");
    assertThat(old).contains(":9.9999998E10", ",9.9999998E10]", "998E23\":1.9999");
    kv.overlappingMap("measured/row/", Codec.bytes(), Codec.utf8()).put(entry.key(), old);

    Rows.Row row = rows.list().stream().toList().getFirst();

    assertThat(row.fields()).isEqualTo(fields).isEqualTo(rows.draft(row.fields(), row).fields());
  }

  private static List<KeyValue> stored(ReplicatedKv kv, String prefix) {
    return kv.overlappingMap(prefix, Codec.bytes(), Codec.bytes()).entries().stream()
        .map(entry -> new KeyValue(entry.getKey(), entry.getValue()))
        .toList();
  }

  private static Key key(Random r) {
    return new Key(
        maybe(r, "a\0" + r.nextInt()),
        maybe(r, r.nextBoolean()),
        maybe(r, r.nextInt()),
        maybe(r, r.nextLong()),
        maybe(r, r.nextGaussian()),
        maybe(r, BigDecimal.valueOf(r.nextInt(), 3)),
        maybe(r, LocalDate.ofEpochDay(r.nextInt())),
        maybe(r, Duration.ofNanos(r.nextLong())),
        maybe(r, new UUID(r.nextLong(), 0)),
        maybe(r, Instant.ofEpochMilli(r.nextInt())),
        maybe(r, Size.SMALL),
        maybe(r, new Inner(maybe(r, ""), r.nextInt())));
  }

  private static <T> @Nullable T maybe(Random random, T value) {
    return random.nextInt(3) == 0 ? null : value;
  }

  @Test
  void inputThatDoesNotFitIsRefusedWithItsField(ReplicatedKv kv) {
    Table.builder("strict", Wide.class, "id", Key.class).open(kv);
    Rows rows = Schemas.of(kv).rows("strict");
    Map.of(
            "flag",
            "yes",
            "small",
            "3000000000",
            "large",
            "1.5",
            "real",
            "1e999",
            "day",
            "2026-02-30",
            "uuid",
            "1-1-1-1-1",
            "size",
            "HUGE",
            "inner",
            "{}",
            "text",
            "\ud800",
            "other",
            "1")
        .forEach((field, text) ->
            assertThatThrownBy(() -> rows.draft(Map.of("id", Map.of(field, text)), null))
                .isInstanceOf(FieldException.class)
                .hasMessageStartingWith("field id." + field));
    assertThatThrownBy(() -> rows.draft(Map.of(), null)).hasMessageContaining("primary key");
  }

  @Test
  void writesKeepIndexesExpiriesAndOtherFields(ReplicatedKv kv) {
    Table<Long, User> old = users(kv, "users");
    old.insert(new User(-1, "ann", "Oslo"), Duration.ofHours(1));
    old.insert(new User(2, "bob", "Rome"));
    newer("users").index("town", "town", "points").open(kv);
    Optional<Instant> expiry = old.expiryOf(-1L);
    Rows past = Schemas.of(kv).with(ReadOptions.at(kv.readTimestamp())).rows("users");
    Rows rows = Schemas.of(kv).rows("users");
    var swap = List.of(Map.of("id", "-1", "email", "bob"), Map.of("id", "2", "email", "ann"));

    assertThat(kv.<Integer>transact(tx -> rows.putAll(tx, swap))).isEqualTo(2);
    assertThat(kv.<Integer>transact(tx -> rows.putAll(tx, swap))).isZero();

    assertThat(old.getBy("email", "bob")).isEqualTo(new User(-1, "bob", "Oslo"));
    assertThat(old.expiryOf(-1L)).isEqualTo(expiry);
    assertThat(past.listBy("town").under("Rome", "7").page(null, 5).items())
        .map(row -> Json.text(row.fields()))
        .containsExactly("{\"id\":2,\"email\":\"bob\",\"town\":\"Rome\",\"points\":7}");
    Map<String, String> twin = Map.of("id", "3", "email", "ann");
    assertThat(rows.holders(rows.draft(twin, null).uniqueValues()))
        .map(Rows.Holder::keyText)
        .containsExactly("2");
    assertThatThrownBy(() -> kv.transact(tx -> rows.putAll(tx, List.of(twin))))
        .isInstanceOf(DuplicateKeyException.class);
    kv.transact(tx -> rows.delete(tx, rows.key(2)));
    assertThat(stored(kv, "users/index/")).hasSize(2);
  }

  @Test
  void aSearchSkipsMapsAndIgnoresOtherSchemas(ReplicatedKv kv) {
    List.of("s", "s-1", "s0").forEach(name -> users(kv, name).put(new User(1, "", "")));
    WorkQueue.builder("sq", User.class).open(kv);
    kv.put(bytes("sm/schema"), bytes("{\"kind\":\"table\"}"));
    kv.write(
        IntStream.range(0, 3000)
            .mapToObj(i -> Mutation.put(bytes(List.of("sm/", "s:", "s").get(i % 3) + i), bytes("")))
            .toList());

    Schemas.Search search = Schemas.of(kv).search(KeyRange.all(), any -> true, 100, 50);

    assertThat(search.isComplete()).isTrue();
    assertThat(search.found())
        .map(Description::toString)
        .doesNotHaveDuplicates()
        .containsSequence("table s-1", "table s", "table s0", "queue sq");
    assertThat(Schemas.of(kv).search(KeyRange.all(), any -> true, 100, 2).isComplete()).isFalse();
  }

  @Test
  void aBuildHasStoppedOnceItIsIdle(ReplicatedKv kv) {
    users(kv, "idle");
    ReplicatedKv dying =
        Instances.through(
            kv,
            (method, store) -> {
              if (method.equals("openCursor")) {
                throw new IllegalStateException("crashed");
              }
              return store.call();
            });
    assertThatThrownBy(() -> newer("idle").index("town", "town").open(dying)).hasMessage("crashed");
    Schemas schemas = Schemas.of(kv);
    Description table = schemas.describe("idle").orElseThrow();

    assertThat(schemas.stoppedBuilds(table, Instant.now())).isEmpty();
    assertThat(schemas.stoppedBuilds(table, Instant.now().plusSeconds(90))).containsExactly("town");
  }

  @Test
  void anInstanceRefusesToWriteOnceTheSchemaHasLostItsDeclarations(ReplicatedKv kv) {
    Table<Long, User> old = users(kv, "lost");
    byte[] first = requireNonNull(kv.get(bytes("lost/schema")));
    Table<Long, User> indexed =
        Table.builder("lost", User.class, "id", Long.class).uniqueIndex("city", "city").open(kv);
    Table<Long, Newer> wider = newer("lost").open(kv);
    kv.put(bytes("lost/schema"), first);

    assertThatThrownBy(() -> indexed.put(new User(1, "", "")))
        .hasMessageContaining("without index \"city\", which this instance needs; restart");
    assertThatThrownBy(() -> wider.put(new Newer(1, "", "", 0)))
        .hasMessageContaining("without field points");
    old.put(new User(1, "", ""));
  }

  @Test
  void aTransactionMayBeOlderThanTheOpenOfItsTable(ReplicatedKv kv) {
    users(kv, "late");
    Instances.atomically(
        kv,
        tx -> {
          tx.get(bytes("late/schema"));
          CompletableFuture.supplyAsync(() -> newer("late").index("town", "town").open(kv))
              .join()
              .in(tx)
              .put(new Newer(1, "", "", 0));
        });
    assertThat(stored(kv, "late/index/")).hasSize(2);
  }

  @Test
  void aDefaultUnderAUniqueIndexNeedsOtherFieldsThatAreUnique(ReplicatedKv kv) {
    record Bare(long id, String email) {}
    Table.builder("pair", User.class, "id", Long.class).uniqueIndex("u", "email", "city").open(kv);
    byte[] schema = kv.get(bytes("pair/schema"));

    assertThatThrownBy(() -> newer("pair").uniqueIndex("v", "points").open(kv))
        .isInstanceOf(SchemaException.class);
    assertThatThrownBy(
            () -> Table.builder("pair", Bare.class, "id", Long.class).removed("city", "").open(kv))
        .hasMessageContaining("default of field city");

    assertThat(kv.get(bytes("pair/schema"))).isEqualTo(schema);
    newer("pair")
        .uniqueIndex("v", "points", "id")
        .uniqueIndex("w", "points", "town", "email")
        .open(kv);
  }

  @Test
  void theBuildJudgesANewUniqueIndexOverAnAddedField(ReplicatedKv kv) {
    Table<Long, User> old = users(kv, "added");
    old.insertAll(List.of(new User(1, "ann", "Oslo"), new User(2, "bob", "Rome")));
    users(kv, "twins").insertAll(List.of(new User(1, "ann", "Oslo"), new User(2, "bob", "Oslo")));

    Table<Long, Newer> table = newer("added").uniqueIndex("u", "points", "town").open(kv);
    old.insert(new User(3, "cy", "Bern"));

    assertThat(table.getBy("u", 7, "Rome")).isEqualTo(new Newer(2, "bob", "Rome", 7));
    assertThat(table.getBy("u", 7, "Bern")).isEqualTo(new Newer(3, "cy", "Bern", 7));
    assertThatThrownBy(() -> old.insert(new User(4, "dee", "Oslo")))
        .isInstanceOf(DuplicateKeyException.class);
    assertThatThrownBy(() -> newer("twins").uniqueIndex("u", "points", "town").open(kv))
        .isInstanceOf(DuplicateKeyException.class);
  }
}
