// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvPage;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.Transaction;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.contract.Decorated;
import java.lang.invoke.MethodHandles;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** The stored form of rows, and versions of a record side by side. */
@KvorumTest
class SchemaTest {

  private final ReplicatedKv kv;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  SchemaTest(ReplicatedKv kv) {
    this.kv = kv;
    kv.deletePrefix(new byte[0]);
  }

  private static <R extends Record> Table.Builder<String, R> table(Class<R> type) {
    return Table.builder("t", type, "id", String.class);
  }

  private String stored(String key) {
    return new String(kv.get(bytes(key)), UTF_8);
  }

  private void refused(Table.Builder<?, ?> table, String message) {
    List<KeyValue> before = kv.scan(KeyRange.all(), 100);
    assertThatThrownBy(() -> table.open(kv))
        .isInstanceOfAny(SchemaException.class, InvalidArgumentException.class)
        .hasMessageContaining(message);
    assertThat(kv.scan(KeyRange.all(), 100)).isEqualTo(before);
  }

  record Guest(String id, Optional<String> allergy) {}

  record RenamedGuest(String id, Optional<String> allergies) {}

  @Test
  void anUndeclaredRenameOfAFieldWithADefaultIsRefused() {
    record Party(String id, List<Guest> guests) {}
    record RenamedParty(String id, List<RenamedGuest> guests) {}
    record Plain(String id, String allergies) {}
    table(Guest.class).open(kv).insert(new Guest("a", Optional.of("nuts")));
    Table.builder("p", Party.class, "id", String.class).open(kv);
    WorkQueue.builder("q", Guest.class).open(kv);

    refused(table(RenamedGuest.class), "renamed(\"allergy\", \"allergies\")");
    refused(table(Plain.class).added("allergies", ""), "declare allergy as removed");
    refused(
        Table.builder("p", RenamedParty.class, "id", String.class),
        "renamed(\"guests.allergy\", \"guests.allergies\")");
    assertThatThrownBy(() -> WorkQueue.builder("q", RenamedGuest.class).open(kv))
        .isInstanceOf(SchemaException.class)
        .hasMessageContaining("renamed(\"allergy\", \"allergies\")");

    assertThat(table(RenamedGuest.class).renamed("allergy", "allergies").open(kv).get("a"))
        .isEqualTo(new RenamedGuest("a", Optional.of("nuts")));
  }

  @Test
  void otherChangesOfOptionalFieldsAreNotTakenForARename() {
    record Both(String id, Optional<String> allergy, Optional<String> seat) {}
    record OtherType(String id, Optional<Integer> age) {}
    table(Guest.class).open(kv).insert(new Guest("a", Optional.of("nuts")));
    table(Both.class).open(kv);
    refused(table(OtherType.class), "declare allergy as removed");
    table(OtherType.class).removed("allergy", null).removed("seat", null).open(kv);
    table(RenamedGuest.class).removed("age", null).open(kv);

    assertThat(table(RenamedGuest.class).open(kv).get("a").allergies()).isEmpty();
    assertThat(table(Guest.class).open(kv).get("a").allergy()).contains("nuts");
  }

  @Test
  void aRemovalIsStoredUntilAVersionWritesTheFieldAgain() {
    record Bare(String id) {}
    record Seated(String id, Optional<String> seat) {}
    Table<String, Guest> running = table(Guest.class).open(kv);
    table(Bare.class).removed("allergy", null).open(kv);
    running.insert(new Guest("a", Optional.of("nuts")));
    table(Bare.class).open(kv);
    String schema = stored("t/schema");
    Table<String, Guest> rolledBack = table(Guest.class).open(kv);
    assertThat(stored("t/schema")).as("a reader needs no right to write").isEqualTo(schema);
    assertThat(table(Seated.class).open(kv).get("a")).isEqualTo(new Seated("a", Optional.empty()));

    rolledBack.insert(new Guest("b", Optional.of("milk")));

    refused(table(RenamedGuest.class).removed("seat", null), "renamed(\"allergy\", \"allergies\")");
  }

  @Test
  void aFloatOfJava17IsComparedByItsValue() {
    record Tier(String name) {}
    record NotedTier(String name, String note, float limit) {}
    record Plan(String id, Map<Float, Tier> tiers, List<Tier> more) {}
    record Noted(String id, Map<Float, NotedTier> tiers, List<NotedTier> more) {}
    Table<String, Plan> first = table(Plan.class).open(kv);
    Table<String, Noted> second =
        table(Noted.class)
            .added("tiers.note", "")
            .added("tiers.limit", 1e11f)
            .added("more.note", "")
            .added("more.limit", 1e11f)
            .open(kv);
    Noted row =
        new Noted(
            "a",
            Map.of(1e11f, new NotedTier("gold", "by phone", 1e11f)),
            List.of(new NotedTier("x", "", 1e11f)));
    Runnable store =
        () -> {
          second.put(row);
          kv.put(bytes("t/row/a"), bytes(stored("t/row/a").replace("1.0E11", "9.9999998E10")));
        };
    Map<Float, NotedTier> renamed = Map.of(1e11f, new NotedTier("new", "by phone", 1e11f));

    store.run();
    first.put(new Plan("a", Map.of(1e11f, new Tier("new")), List.of(new Tier("edited"))));
    assertThat(second.get("a").tiers()).isEqualTo(renamed);

    store.run();
    Map<String, ?> input = Map.of("id", "a", "tiers", "{\"1.0E11\":{\"name\":\"new\"}}");
    kv.transact(tx -> Schemas.of(kv).rows("t").putAll(tx, List.of(input)));
    assertThat(second.get("a").tiers()).isEqualTo(renamed);
  }

  record Filled(String id, float weight, float mass) {
    Filled {
      mass = mass == 1e11f ? weight : mass;
    }
  }

  @Test
  void aDefaultInTheSpellingOfJava17IsTheDefault() {
    record Old(String id, float weight) {}
    record Mistaken(String id, float weight, float mass) {}
    record Corrected(String id, float mass) {}
    Runnable store =
        () -> {
          kv.deletePrefix(new byte[0]);
          table(Old.class).open(kv);
          table(Mistaken.class).added("mass", 1e11f).open(kv);
          kv.put(bytes("t/row/a"), bytes("{\"id\":\"a\",\"weight\":2.0,\"mass\":9.9999998E10}"));
        };

    store.run();
    assertThat(table(Corrected.class).renamed("weight", "mass").open(kv).get("a").mass())
        .isEqualTo(2f);

    store.run();
    byte[] ofJava17 = bytes(stored("t/schema").replace("1.0E11", "9.9999998E10"));
    assertThat(
            Schema.parse("t", ofJava17).mismatchWith(Schema.parse("t", kv.get(bytes("t/schema")))))
        .isEmpty();
    assertThat(table(Filled.class).index("i", "mass").open(kv).entriesBy("i").under(2f).count())
        .isOne();
  }

  record Shared(String id, String slug, UUID code) {
    Shared {
      slug = slug == null ? id : slug;
      code = code == null ? UUID.randomUUID() : code;
    }
  }

  @Test
  void theRefusalOfAnIndexOnAFilledGapNamesItsCause() {
    record Bare(String id) {}
    table(Bare.class).open(kv).insert(new Bare("a"));

    assertThatThrownBy(() ->
            table(Shared.class).added("slug", null).added("code", null).index("i", "slug").open(kv))
        .hasMessageContaining("gives code another value");
    assertThat(stored("t/row/a")).isEqualTo("{\"id\":\"a\"}");
  }

  @Test
  void aDecimalWithAnyExponentIsReadBack() {
    record Price(String id, BigDecimal amount, Map<BigDecimal, Boolean> asKey) {}
    Table<String, Price> prices = table(Price.class).open(kv);
    for (int scale : new int[] {Integer.MIN_VALUE, -Integer.MAX_VALUE, Integer.MAX_VALUE}) {
      for (String digits : List.of("0", "1", "10", "-123456789012345678901234567890")) {
        BigDecimal amount = new BigDecimal(new BigInteger(digits), scale);
        Price price = new Price("a", amount, Map.of(amount, true));

        prices.put(price);

        assertThat(prices.get("a")).isEqualTo(price);
      }
    }
  }

  enum Size {
    SMALL,
    LARGE
  }

  record Line1(String sku, int count) {}

  record Line2(String sku, int count, String note) {}

  record Cart1(String id, Optional<Line1> gift, List<Line1> lines, Map<String, Line1> saved) {}

  record Cart2(String id, Optional<Line2> gift, List<Line2> lines, Map<String, Line2> saved) {}

  record User1(String id, String city) {}

  record User2(String id, String city, BigDecimal credit) {}

  record Times(
      Instant a,
      LocalDate b,
      LocalTime c,
      LocalDateTime d,
      OffsetDateTime e,
      ZonedDateTime f,
      OffsetTime g,
      Duration h,
      Period i,
      Year j,
      YearMonth k,
      MonthDay l,
      ZoneId m,
      ZoneOffset n) {}

  record Numbers(
      boolean a,
      byte b,
      short c,
      int d,
      long e,
      float f,
      double g,
      Long h,
      BigDecimal i,
      BigInteger j) {}

  record Everything(
      String id,
      Times times,
      Numbers numbers,
      UUID uuid,
      byte[] blob,
      Set<Size> sizes,
      Map<LocalDate, List<Optional<Line1>>> nested) {}

  @Test
  void everyTypeIsStoredAsReadableJson() {
    ZonedDateTime time = ZonedDateTime.parse("2024-10-27T02:30:00.000000001+01:00[Europe/Rome]");
    Everything row =
        new Everything(
            "a",
            new Times(
                time.toInstant(),
                time.toLocalDate(),
                LocalTime.NOON,
                LocalDateTime.MIN,
                time.toOffsetDateTime(),
                time,
                OffsetTime.MIN,
                Duration.ofNanos(-1),
                Period.ofDays(2),
                Year.of(5),
                YearMonth.of(12345, 1),
                MonthDay.of(2, 29),
                time.getZone(),
                ZoneOffset.UTC),
            new Numbers(
                true,
                (byte) -1,
                (short) 2,
                3,
                Long.MIN_VALUE,
                -0f,
                Double.NaN,
                null,
                new BigDecimal("1.50"),
                BigInteger.TEN.pow(20)),
            new UUID(1, 2),
            new byte[] {0, -1},
            Set.of(Size.SMALL, Size.LARGE),
            Map.of(
                LocalDate.EPOCH, List.of(Optional.empty(), Optional.of(new Line1("\u00e9", 1)))));
    Table<String, Everything> table = table(Everything.class).open(kv);

    table.insert(row);

    assertThat(table.get("a"))
        .usingRecursiveComparison()
        .withComparatorForType(Double::compare, Double.class)
        .isEqualTo(row);
    assertThat(stored("t/row/a"))
        .isEqualTo(
            """
            {"id":"a","times":{"a":"2024-10-27T01:30:00.000000001Z","b":"2024-10-27","c":"12:00",\
            "d":"-999999999-01-01T00:00","e":"2024-10-27T02:30:00.000000001+01:00",\
            "f":"2024-10-27T02:30:00.000000001+01:00[Europe/Rome]","g":"00:00+18:00",\
            "h":"PT-0.000000001S","i":"P2D","j":"5","k":"+12345-01","l":"--02-29",\
            "m":"Europe/Rome","n":"Z"},"numbers":{"a":true,"b":-1,"c":2,"d":3,\
            "e":-9223372036854775808,"f":-0.0,"g":"NaN","h":null,"i":1.50,\
            "j":100000000000000000000},"uuid":"00000000-0000-0001-0000-000000000002",\
            "blob":"AP8=","sizes":["LARGE","SMALL"],\
            "nested":{"1970-01-01":[null,{"sku":"\u00e9","count":1}]}}\
            """);
  }

  /* Kotlin compiles a private val of a @JvmRecord to a component without an accessor. */
  @Test
  void aComponentWithoutAnAccessorIsNamed() throws Exception {
    ClassWriter writer = new ClassWriter(0);
    String name = "io/kvorum/testkit/records/KotlinRecord";
    String text = "Ljava/lang/String;";
    int flags = Opcodes.ACC_FINAL | Opcodes.ACC_RECORD;
    writer.visit(Opcodes.V17, flags, name, null, "java/lang/Record", null);
    writer.visitRecordComponent("id", text, null);
    writer.visitField(Opcodes.ACC_PRIVATE | Opcodes.ACC_FINAL, "id", text, null, null);
    MethodVisitor constructor = writer.visitMethod(0, "<init>", "(" + text + ")V", null, null);
    constructor.visitInsn(Opcodes.ACONST_NULL);
    constructor.visitInsn(Opcodes.ATHROW);
    constructor.visitMaxs(1, 2);
    Class<?> type =
        MethodHandles.lookup().defineHiddenClass(writer.toByteArray(), true).lookupClass();

    refused(table(type.asSubclass(Record.class)), "has no accessor; in Kotlin, declare it as a");
  }

  /** Released data looks like this. A change here needs a new format. */
  @Test
  void theStoredFormatIsFixed() {
    record Row(long id, String mail, Optional<Integer> age) {}
    Table.builder("t", Row.class, "id", long.class)
        .renamed("email", "mail")
        .uniqueIndex("u", "mail")
        .index("i", "age")
        .open(kv)
        .insert(new Row(42, "a", Optional.of(7)));
    WorkQueue<Line1> queue =
        WorkQueue.builder("q", Line1.class)
            .orderedBy(Line1::sku)
            .clock(() -> Instant.ofEpochMilli(255))
            .open(kv);
    String first = queue.enqueue(new Line1("k", 1));
    String second = queue.enqueue(new Line1("k", 2), Duration.ofMillis(1));

    String all =
        kv.scan(KeyRange.all(), 100).stream()
            .map(entry -> shown(entry.key()) + " " + shown(entry.value()) + "\n")
            .collect(Collectors.joining());

    assertThat(
            all.replace(first, "<1>")
                .replace(second, "<2>")
                .replaceAll("\"[-0-9a-f]{36}\"|(?<=count/job/)\\d+", "?"))
        .isEqualTo(
            """
            q/count/job/? %80%00%00%00%00%00%00%02
            q/job/0000000000ff<1> {"sku":"k","count":1}
            q/job/000000000100<2> {"sku":"k","count":2}
            q/live/ready/0000000000ff<1> <1> 255 now 0 k
            q/next/<1> <2> 256 later 0 k
            q/schema {"format":1,"id":?,"row":{"type":"record","fields":{"sku":{"type":"String"},\
            "count":{"type":"int"}}},"kind":"queue","order":"by key","indexes":{},"dropped":[]}
            q/tail/k <2>
            t/index/1/%01a%00%01 0000000000000000042
            t/index/2/%01%80%00%ff%00%ff%00%ff%00%ff%00%ff%00%ff%07%00%010000000000000000042 \
            0000000000000000042
            t/row/0000000000000000042 {"id":42,"email":"a","age":7}
            t/schema {"format":1,"id":?,"row":{"type":"record","fields":{"id":{"type":"long"},\
            "email":{"type":"String","aliases":["mail"]},"age":{"type":"Integer","default":null}}},\
            "kind":"table","key":"id","indexes":{\
            "u":{"fields":[["email"]],"id":"1","ready":true,"unique":true},\
            "i":{"fields":[["age"]],"id":"2","ready":true,"unique":false}},\
            "dropped":[],"lastIndex":"2"}
            """);
  }

  private static String shown(byte[] bytes) {
    return IntStream.range(0, bytes.length)
        .mapToObj(i ->
            bytes[i] >= ' ' ? "" + (char) bytes[i] : "%" + HexFormat.of().toHexDigits(bytes[i]))
        .collect(Collectors.joining());
  }

  @Test
  void whateverCanBeWrittenCanBeRead() {
    record Row(String id, Map<String, BigInteger> numbers) {}
    Table<String, Row> table = table(Row.class).open(kv);
    Row row = new Row("", Map.of("\"\n\0".repeat(20_000), BigInteger.TEN.pow(2000)));
    table.put(row);
    assertThat(table.get("")).isEqualTo(row);
    assertThatThrownBy(() -> table.put(new Row("", Map.of("\ud800", BigInteger.ONE))))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aTextThatWasCutInAnEmojiIsRefusedWithItsField() {
    String cut = "\ud83d";
    Table<String, Cart1> table = table(Cart1.class).uniqueIndex("i", "gift.sku").open(kv);
    WorkQueue<Cart1> queue = WorkQueue.builder("q", Cart1.class).open(kv);
    Line1 good = new Line1(cut + "\ude00", 1);
    Line1 bad = new Line1(cut, 1);
    Map.of(
            "id", new Cart1(cut, Optional.empty(), List.of(), Map.of()),
            "gift.sku", new Cart1("", Optional.of(bad), List.of(), Map.of()),
            "lines[1].sku", new Cart1("", Optional.empty(), List.of(good, bad), Map.of()),
            "saved", new Cart1("", Optional.empty(), List.of(), Map.of(cut, good)))
        .forEach((field, cart) -> {
          assertThatThrownBy(() -> table.put(cart))
              .isInstanceOf(InvalidArgumentException.class)
              .hasMessageContaining("field " + field + " in \"t\"");
          assertThatThrownBy(() -> queue.enqueue(cart))
              .hasMessageContaining("field " + field + " in \"q\"");
        });
  }

  @Test
  void negativeZeroSortsBelowZero() {
    record Reading(String id, double value) {}
    Table<String, Reading> table = table(Reading.class).index("i", "value").open(kv);
    table.putAll(List.of(new Reading("minus", -0.0), new Reading("plus", 0.0)));
    var ids = table.entriesBy("i").map(KvEntry::getKey);
    assertThat(ids.to(0.0).stream()).containsExactly("minus");
    assertThat(ids.from(-0.0).to(Double.MIN_VALUE).stream()).containsExactly("minus", "plus");
  }

  @Test
  void everyWriteOfAnOlderVersionKeepsANewField() {
    Table<String, User1> v1 = table(User1.class).open(kv);
    v1.insert(new User1("a", "Rome"));
    String outdated = v1.getEntry("a").version();
    Table<String, User2> v2 = table(User2.class).added("credit", 0).open(kv);
    assertThat(v2.get("a").credit()).isZero();
    BigDecimal credit = new BigDecimal("0.1000000000000000000000010");
    User1 moved = new User1("a", "Oslo");
    List<Runnable> writes =
        List.of(
            () -> v1.put(moved),
            () -> v1.put(moved, Duration.ofDays(1)),
            () -> v1.update("a", old -> moved),
            () -> v1.replaceIfVersion("a", v1.getEntry("a").version(), moved),
            () -> atomically(kv, tx -> v1.in(tx).put(moved)),
            () -> table(User1.class).open(kv).put(moved));

    for (Runnable write : writes) {
      v2.put(new User2("a", "Rome", credit));
      assertThat(v1.replaceIfVersion("a", outdated, moved)).isFalse();
      assertThat(v1.removeIfVersion("a", outdated)).isFalse();
      write.run();
      v1.expireAfter("a", Duration.ofDays(1));
      assertThat(v2.get("a")).isEqualTo(new User2("a", "Oslo", credit));
    }
    assertThat(v1.removeIfVersion("a", v1.getEntry("a").version())).isTrue();
    v1.insert(moved);
    assertThat(v2.get("a").credit()).isZero();
  }

  private Table<String, Cart2> carts() {
    return table(Cart2.class)
        .added("gift.note", "")
        .added("lines.note", "")
        .added("saved.note", "")
        .open(kv);
  }

  private static Cart1 cart(Line1... lines) {
    return new Cart1("c", Optional.empty(), List.of(lines), Map.of());
  }

  @Test
  void nestedFieldsAreKept() {
    Table<String, Cart1> v1 = table(Cart1.class).open(kv);
    Table<String, Cart2> v2 = carts();
    Line2 a = new Line2("a", 1, "A");
    Line2 b = new Line2("b", 1, "B");
    v2.put(new Cart2("c", Optional.of(a), List.of(a, b, new Line2("c", 1, "")), Map.of("x", b)));

    v1.put(
        new Cart1(
            "c",
            Optional.of(new Line1("a", 2)),
            List.of(new Line1("c", 5), new Line1("b", 1), new Line1("a", 1)),
            Map.of("x", new Line1("b", 3))));

    assertThat(v2.get("c"))
        .isEqualTo(
            new Cart2(
                "c",
                Optional.of(new Line2("a", 2, "A")),
                List.of(new Line2("c", 5, ""), b, a),
                Map.of("x", new Line2("b", 3, "B"))));
    v1.put(cart(new Line1("a", 1)));
    assertThat(v2.get("c")).isEqualTo(new Cart2("c", Optional.empty(), List.of(a), Map.of()));
  }

  @Test
  void aWriteThatMightLoseAFieldIsRefusedWithItsName() {
    Table<String, Cart1> v1 = table(Cart1.class).open(kv);
    Cart2 twins =
        new Cart2(
            "c",
            Optional.empty(),
            List.of(new Line2("a", 1, "red"), new Line2("a", 1, "")),
            Map.of());
    carts().put(twins);
    Line1 a = new Line1("a", 1);

    for (Cart1 unclear :
        List.of(
            cart(a),
            cart(new Line1("a", 2)),
            new Cart1("c", Optional.of(a), List.of(), Map.of()),
            new Cart1("c", Optional.empty(), List.of(), Map.of("x", a)))) {
      assertThatThrownBy(() -> v1.put(unclear))
          .isInstanceOf(SchemaException.class)
          .hasMessageContaining("lines.note");
    }
    v1.put(cart(a, a));
    assertThat(carts().get("c")).isEqualTo(twins);

    table(Cart1.class).removed("lines.note", "").open(kv).put(cart(new Line1("a", 2)));
    assertThat(carts().get("c").lines()).containsExactly(new Line2("a", 2, ""));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRenamedFieldIsOneField(boolean isOlderFirst) {
    record Renamed(String town, String id) {}
    record Reused(String id, String town, String city) {}
    if (isOlderFirst) {
      table(User1.class).index("place", "city").open(kv);
    }
    Table<String, Renamed> v2 =
        table(Renamed.class).renamed("city", "town").index("place", "town").open(kv);
    Table<String, User1> v1 = table(User1.class).open(kv);

    v2.put(new Renamed("Rome", "a"));
    v1.update("a", user -> new User1("a", user.city() + "!"));

    assertThat(v2.entriesBy("place").under("Rome!").count()).isOne();
    assertThat(table(Renamed.class).open(kv).get("a").town()).isEqualTo("Rome!");
    refused(table(Reused.class), "cannot be reused");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRemovedFieldIsNotTakenForANewOneAndServesARollback(boolean isOlderFirst) {
    record Order(String id, long discount, Set<Size> sizes, Size size) {}
    record Exchanged(String id, long refund) {}
    var second =
        table(Exchanged.class)
            .added("refund", 0)
            .removed("discount", 7)
            .removed("sizes", Set.of())
            .removed("size", Size.SMALL);
    if (!isOlderFirst) {
      second.open(kv);
    }
    Table<String, Order> v1 = table(Order.class).open(kv);
    Order old = new Order("old", 50, Set.of(Size.LARGE), Size.LARGE);
    v1.put(old);
    Table<String, Exchanged> v2 = second.open(kv);

    assertThat(v2.get("old").refund()).isZero();
    v2.put(new Exchanged("old", 1));
    v2.put(new Exchanged("new", 1));

    assertThat(v1.getAll(List.of("old", "new")).values())
        .containsExactly(old, new Order("new", 7, Set.of(), Size.SMALL));
  }

  @Test
  void aDefaultThatWouldCollideInAUniqueIndexIsRefusedAndCanBeCorrected() {
    record Coded(String id, String city, String code) {}
    record Nested(String id, String city, Line1 line) {}
    record Bare(String id, String code) {}
    Table<String, User1> old = table(User1.class).uniqueIndex("city", "city").open(kv);

    refused(table(Coded.class).added("code", "").uniqueIndex("u", "code"), "default of field code");
    refused(
        table(Nested.class).added("line", new Line1("", 0)).uniqueIndex("u", "line.sku"),
        "default of field line.sku");
    refused(table(Bare.class).added("code", null).removed("city", "?"), "default of field city");

    table(Coded.class).added("code", null).uniqueIndex("u", "code").open(kv);
    table(User2.class)
        .removed("code", null)
        .added("credit", BigDecimal.ONE)
        .uniqueIndex("both", "credit", "city")
        .open(kv);
    old.insert(new User1("a", "Oslo"));
    old.insert(new User1("b", "Rome"));
    assertThat(old.entries().count()).isEqualTo(2);
  }

  @Test
  void aUniqueIndexMayFollowOnceTheDefaultsHaveBeenReplaced() {
    table(User1.class).open(kv).insert(new User1("a", "Oslo"));
    Table.Builder<String, User2> newer = table(User2.class).added("credit", BigDecimal.ZERO);
    newer.open(kv).put(new User2("a", "Oslo", BigDecimal.TEN));

    assertThat(newer.uniqueIndex("u", "credit").open(kv).getBy("u", 10)).isNotNull();
  }

  @Test
  void anEnumMayGainConstantsAndBeRolledBackButNotExchangeThem() {
    enum More {
      SMALL,
      MEDIUM,
      LARGE
    }
    enum Renamed {
      SMALL,
      BIG
    }
    record First(String id, Size size, Map<Size, Integer> stock) {}
    record Extended(String id, More size, Map<More, Integer> stock) {}
    record OtherValue(String id, Renamed size, Map<Size, Integer> stock) {}
    record OtherKey(String id, Size size, Map<Renamed, Integer> stock) {}
    table(First.class).open(kv).insert(new First("a", Size.LARGE, Map.of()));

    refused(table(OtherValue.class), "field size may hold LARGE");
    refused(table(OtherKey.class), "field stock may hold LARGE");
    assertThat(table(Extended.class).open(kv).get("a"))
        .isEqualTo(new Extended("a", More.LARGE, Map.of()));
    Table<String, First> rolledBack = table(First.class).index("size", "size").open(kv);
    assertThat(rolledBack.entriesBy("size").under(Size.LARGE).count()).isOne();
    assertThatThrownBy(() -> rolledBack.entriesBy("size").from(Size.SMALL))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("sort by name");
  }

  @Test
  void allDefinitionsOfAQueueAreOrderedOrNone() {
    WorkQueue.builder("q", User1.class).orderedBy(User1::id).open(kv);
    WorkQueue.builder("r", User1.class).open(kv);

    assertThatThrownBy(() -> WorkQueue.builder("q", User1.class).open(kv))
        .isInstanceOf(SchemaException.class)
        .hasMessageContaining("orderedBy");
    assertThatThrownBy(() -> WorkQueue.builder("r", User1.class).orderedBy(User1::id).open(kv))
        .isInstanceOf(SchemaException.class);
  }

  @Test
  void anOlderWorkerRunsNoJobWithoutItsNewField() throws Exception {
    record Shipment1(List<Line1> lines) {}
    record Shipment2(List<Line2> lines) {}
    WorkQueue<Shipment1> old = WorkQueue.builder("q", Shipment1.class).maxAttempts(1).open(kv);
    WorkQueue<Shipment2> newer =
        WorkQueue.builder("q", Shipment2.class).added("lines.note", "").open(kv);
    Shipment2 fragile = new Shipment2(List.of(new Line2("vase", 1, "fragile")));
    String id = newer.enqueue(fragile);
    newer.enqueue(new Shipment2(List.of(new Line2("rug", 1, ""))));
    List<Record> ran = new CopyOnWriteArrayList<>();

    try (Workers _ = old.work(1, job -> ran.add(job.payload()))) {
      Instances.await(() -> ran.size() == 1 && old.find(id).orElseThrow().error().isPresent());
    }
    assertThat(old.find(id).orElseThrow().error().orElseThrow()).contains("field lines.note");
    assertThat(old.find(id).orElseThrow().attempts()).isZero();
    try (Workers _ = newer.work(1, job -> ran.add(job.payload()))) {
      Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> old.statistics().depth() == 0);
    }

    assertThat(ran).containsExactly(new Shipment1(List.of(new Line1("rug", 1))), fragile);
  }

  @Test
  void anOptionalFieldNeedsNoDeclaration() {
    record Wider(String id, Optional<String> city, Optional<Line1> line) {}
    Table<String, User1> v1 = table(User1.class).open(kv);
    v1.put(new User1("a", null));
    Table<String, Wider> v2 = table(Wider.class).index("sku", "line.sku").open(kv);
    assertThat(v2.entriesBy("sku").under(Optional.empty()).map(KvEntry::getValue).stream())
        .containsExactly(new Wider("a", Optional.empty(), Optional.empty()));
    assertThat(table(User1.class).open(kv).get("a")).isEqualTo(new User1("a", null));
  }

  @Test
  void anIncompatibleDefinitionIsRefusedAndChangesNothing() {
    record OtherType(String id, Size city) {}
    record Missing(String id) {}
    record Misspelt(String id, String city, Optional<String> zip) {}
    table(User1.class).index("i", "city").open(kv);

    refused(table(OtherType.class), "city is stored as String and cannot become enum");
    refused(table(Missing.class), "city is missing");
    refused(table(Missing.class).removed("city", 5), "not of type String");
    refused(table(User2.class), "credit is new");
    refused(table(User2.class).added("credit", "none"), "not of type BigDecimal");
    refused(table(User1.class).added("credti", 0), "no field credti");
    refused(table(User1.class).removed("city", ""), "but exists");
    refused(table(Misspelt.class).renamed("code", "zip"), "no such field");
    refused(table(User1.class).renamed("id", "city"), "different stored fields");
    refused(table(User1.class).uniqueIndex("i", "city"), "another definition");
    refused(table(User1.class).index("j", "town"), "no field town");
    refused(Table.builder("t", User1.class, "city", String.class), "the key is id");
    refused(Table.builder("t", User1.class, "id", UUID.class), "not a java.util.UUID");
    assertThatThrownBy(() -> WorkQueue.builder("t", User1.class).open(kv))
        .hasMessageContaining("the kind is table");
    table(User2.class).added("credit", 0).open(kv);
    refused(table(User2.class).added("credit", 1), "has the default 0");
    kv.put(bytes("t/schema"), bytes("{\"format\":2}"));
    refused(table(User1.class), "format 2");
  }

  @Test
  void anUnsuitableDefinitionIsRefused() {
    record Anything(String id, Object value) {}
    record Tree(String id, List<Tree> children) {}
    record Lines(String id, Set<Line1> lines) {}
    refused(table(Anything.class), "value has the unsupported type java.lang.Object");
    refused(table(Tree.class), "recursive");
    refused(table(Lines.class), "unsupported type");
    refused(table(Cart1.class).index("i", "lines.sku"), "cannot use field lines.sku");
    kv.put(bytes("t/of a map"), bytes(""));
    refused(table(User1.class), "choose another name");
    assertThatThrownBy(() -> Table.builder("t/row", User1.class, "id", String.class))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aRecordKeyHasPrefixesAndCannotChange() {
    record Row(Line1 id) {}
    record Swapped(int count, String sku) {}
    record Other(Swapped id) {}
    record Longer(Line2 id) {}
    Table<Line1, Row> table = Table.builder("t", Row.class, "id", Line1.class).open(kv);
    Stream.of("a", "ab").forEach(sku -> table.put(new Row(new Line1(sku, 1))));

    assertThat(table.entries().under("a").count()).isOne();
    refused(Table.builder("t", Other.class, "id", Swapped.class), "the key is id(sku,count)");
    refused(Table.builder("t", Longer.class, "id", Line2.class).added("id.note", ""), "the key is");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"id\":\"b\",\"size\":\"HUGE\",\"n\":1}",
        "{\"id\":\"b\",\"size\":null,\"n\":1.5}",
        "{\"id\":\"b\",\"size\":null,\"n\":\"1\"}",
        "{\"id\":\"b\",\"size\":null,\"n\":null}",
        "{\"id\":\"b\",\"n\":1}",
        "{\"id\":[",
        ""
      })
  void anUnreadableRowIsReportedHidesNoOtherAndCanBeRemoved(String json) {
    record Row(String id, Size size, int n) {}
    Table<String, Row> table = table(Row.class).index("n", "n").open(kv);
    Stream.of("a", "b", "c").forEach(id -> table.put(new Row(id, Size.SMALL, 1)));
    kv.put(bytes("t/row/b"), bytes(json));

    assertThatThrownBy(() -> table.get("b")).isInstanceOf(CodecException.class);
    assertThat(table.entries().stream().map(KvEntry::isReadable))
        .containsExactly(true, false, true);
    assertThat(table.remove("b")).isTrue();
    assertThat(table.entriesBy("n").map(KvEntry::getKey).page(null, 2))
        .isEqualTo(new KvPage<>(List.of("a", "c"), null));
  }

  @Test
  void keysAndIndexesSortAsTheirValues() {
    record Row(long id, String text, BigDecimal price, Instant at, double score) {}
    List<Row> sorted =
        List.of(
            new Row(Long.MIN_VALUE, null, null, null, Double.NEGATIVE_INFINITY),
            new Row(-10, "", new BigDecimal("-10"), Instant.MIN, -1),
            new Row(-1, "\0", new BigDecimal("-9.5"), Instant.EPOCH, 0),
            new Row(9, "a", new BigDecimal("9.50"), Instant.ofEpochMilli(1), 9),
            new Row(10, "a\0", new BigDecimal("1E+1"), Instant.ofEpochSecond(1), 10),
            new Row(Long.MAX_VALUE, "ab", new BigDecimal("10.01"), Instant.MAX, Double.NaN));
    List<String> fields = List.of("id", "text", "price", "at", "score");
    var builder = Table.builder("t", Row.class, "id", Long.class);
    fields.forEach(field -> builder.uniqueIndex(field, field));
    Table<Long, Row> table = builder.open(kv);
    sorted.forEach(table::insert);

    assertThat(table.entries().stream().map(KvEntry::getKey))
        .isEqualTo(sorted.stream().map(Row::id).toList());
    assertThat(table.entries().from(-1).to(10L).count()).isEqualTo(2);
    for (String field : fields) {
      assertThat(table.entriesBy(field).stream().map(KvEntry::getValue)).isEqualTo(sorted);
    }
    assertThat(table.getBy("price", new BigDecimal("9.5"))).isEqualTo(sorted.get(3));
    assertThat(table.entriesBy("text").under("a").count()).isOne();
    table.insert(new Row(0, null, null, null, 1)); // nulls are no duplicates
    assertThat(table.entriesBy("text").under((Object) null).count()).isEqualTo(2);
  }

  @Test
  void aGuardedStoreChecksItsGuardInAnyTransaction() {
    AtomicBoolean isLost = new AtomicBoolean();
    ReplicatedKv guarded =
        kv.guardedBy(tx -> {
          if (isLost.get()) {
            throw new LockLostException("lock", new byte[1]);
          }
        });
    Table<String, User1> table = table(User1.class).open(guarded);
    WorkQueue<User1> queue = WorkQueue.builder("q", User1.class).open(guarded);
    User1 moved = new User1("a", "Oslo");
    table.put(new User1("a", "Rome"));
    isLost.set(true);
    List<Consumer<Transaction>> writes =
        List.of(
            tx -> table.in(tx).put(moved),
            tx -> table.in(tx).update("a", old -> moved),
            tx -> table.in(tx).remove("a"),
            tx -> queue.in(tx).enqueue(moved));

    for (Consumer<Transaction> write : writes) {
      assertThatThrownBy(() -> atomically(kv, write)).isInstanceOf(LockLostException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void aCallAtTheLimitOfATransactionLeavesNoHalfJobAndNoUnindexedRow(int room) {
    Table<String, User1> table = table(User1.class).index("i", "city").index("j", "id").open(kv);
    WorkQueue<User1> queue = WorkQueue.builder("q", User1.class).orderedBy(User1::id).open(kv);
    User1 user = new User1("a", "Rome");
    queue.enqueue(user);
    KeyRange jobs = KeyRange.prefix(bytes("q/"));
    List<KeyValue> before = kv.scan(jobs, 100);
    List<Consumer<Transaction>> calls =
        List.of(tx -> queue.in(tx).enqueue(user), tx -> table.in(tx).insert(user));

    for (Consumer<Transaction> call : calls) {
      Consumer<Transaction> body =
          tx -> {
            IntStream.range(room, 65_536).forEach(i -> tx.delete(Codec.int32().encode(i)));
            assertThatThrownBy(() -> call.accept(tx)).isInstanceOf(InvalidArgumentException.class);
            assertThat(tx.scan(jobs, 100)).isEqualTo(before);
            assertThat(tx.scan(KeyRange.prefix(bytes("t/row/")), 1)).isEmpty();
            throw new IllegalStateException("checked");
          };
      assertThatThrownBy(() -> atomically(kv, body)).hasMessage("checked");
    }
  }

  @Test
  void aStreamMeetsARowOnceThoughTheBodyMovesItInTheIndex() {
    record Row(String id, int price) {}
    Table<String, Row> table = table(Row.class).index("price", "price").open(kv);
    atomically(
        kv,
        tx -> {
          Table<String, Row> rows = table.in(tx);
          IntStream.range(0, 150).forEach(i -> rows.insert(new Row("" + i, 1)));
          rows.entriesBy("price").to(5).stream()
              .forEach(row -> rows.put(new Row(row.getKey(), row.getValue().price() + 1)));
        });
    assertThat(table.entriesBy("price").under(2).count()).isEqualTo(150);
  }

  @Test
  void badCallsChangeNothing() {
    Table<String, User1> table =
        table(User1.class).index("i", "city").uniqueIndex("u", "city").open(kv);
    WorkQueue<User1> queue = WorkQueue.builder("q", User1.class).orderedBy(User1::id).open(kv);
    table.put(new User1("a", "Rome"));
    List<KeyValue> before = kv.scan(KeyRange.all(), 100);
    List<Runnable> calls =
        List.of(
            () -> table.put(null),
            () -> table.put(new User1(null, "")),
            () -> table.put(new User1("a", "x".repeat(70_000))),
            () -> table.put(new User1("a", ""), Duration.ZERO),
            () -> table.update("a", old -> null),
            () -> table.update("a", old -> new User1("b", "")),
            () -> table.entriesBy("none"),
            () -> table.entriesBy("i").under(1),
            () -> table.entriesBy("i").under("a").from("b"),
            () -> table.getBy("i", "Rome"),
            () -> table.getBy("u", (Object) null),
            () -> queue.enqueue(null),
            () -> queue.enqueue(new User1("a", "x".repeat(70_000))),
            () -> queue.enqueue(new User1("x".repeat(2000), "")),
            () -> queue.enqueue(new User1("a", ""), Duration.ofSeconds(Long.MAX_VALUE)),
            () -> queue.work(0, job -> {}));

    assertThat(calls)
        .allSatisfy(
            call -> assertThatThrownBy(call::run).isInstanceOf(InvalidArgumentException.class));
    assertThat(kv.scan(KeyRange.all(), 100)).isEqualTo(before);

    kv.deletePrefix(bytes("t/"));
    table(Cart1.class).open(kv);
    assertThatThrownBy(() -> table.put(new User1("a", ""))).isInstanceOf(SchemaException.class);
  }

  @Test
  void aRecordThatMovesOntoAnotherDoesNotTakeItsUnknownFields() {
    record Stop(String city) {}
    record Trip(String id, Stop from, Stop to) {}
    record Stop2(String city, String zip) {}
    record Trip2(String id, Stop2 from, Stop2 to) {}
    var older = table(Trip.class).open(kv);
    var newer = table(Trip2.class).added("from.zip", "").added("to.zip", "").open(kv);
    Trip swapped = new Trip("a", new Stop("Rome"), new Stop("Oslo"));
    for (String zip : List.of("0150", "")) {
      Trip2 trip = new Trip2("a", new Stop2("Oslo", zip), new Stop2("Rome", "00100"));
      newer.put(trip);
      for (Trip moved : List.of(swapped, new Trip("a", null, new Stop("Oslo")))) {
        assertThatThrownBy(() -> older.put(moved))
            .isInstanceOf(SchemaException.class)
            .hasMessageContaining(".zip");
        assertThat(newer.get("a")).isEqualTo(trip);
      }
    }
    newer.put(new Trip2("a", new Stop2("Oslo", "1"), new Stop2("Rome", "1")));
    older.put(swapped);
    assertThat(newer.get("a").from()).isEqualTo(new Stop2("Rome", "1"));
  }

  @Test
  void aTypeThatDoesNotFitTheDefaultOfARemovedFieldIsRefused() {
    record Without(String id) {}
    record With(String id, int points) {}
    table(Without.class).removed("points", null).open(kv).put(new Without("a"));
    refused(table(With.class), "points");
  }

  @Test
  void aUniqueIndexIgnoresTheScaleOfADecimal() {
    record Priced(String id, BigDecimal price) {}
    var prices = table(Priced.class).uniqueIndex("price", "price").open(kv);
    prices.put(new Priced("a", new BigDecimal("10.0")));
    assertThat(prices.getBy("price", 10).id()).isEqualTo("a");
    assertThatThrownBy(() -> prices.put(new Priced("b", new BigDecimal("10.00"))))
        .isInstanceOf(DuplicateKeyException.class);
  }

  @Test
  void anEntryGetsTheLastExpiryThatATransactionGivesItsRow() {
    record Seat(String id, int number) {}
    var seats = table(Seat.class).index("number", "number").open(kv);
    atomically(
        kv,
        tx -> {
          seats.in(tx).put(new Seat("a", 1), Duration.ofHours(1));
          seats.in(tx).put(new Seat("a", 1));
          seats.in(tx).put(new Seat("b", 2), Duration.ofHours(1));
          seats.in(tx).update("b", old -> new Seat("b", 3));
        });
    var entries = kv.overlappingMap("t/index/", Codec.bytes(), Codec.utf8());
    assertThat(entries.entries().page(null, 9).items())
        .extracting(entry -> entries.expiryOf(entry.getKey()))
        .containsExactly(Optional.empty(), Optional.of(seats.expiryOf("b").orElseThrow()));
  }

  @Test
  void workersOutlastAnErrorOutsideTheHandler() throws Exception {
    record Note(String text) {}
    WorkQueue.builder("q", Note.class).open(kv).enqueue(new Note("a"));
    AtomicBoolean fails = new AtomicBoolean(true);
    var queue =
        WorkQueue.builder("q", Note.class)
            .clock(() -> {
              if (fails.getAndSet(false)) {
                throw new StackOverflowError();
              }
              return Instant.now();
            })
            .open(kv);
    CompletableFuture<Note> ran = new CompletableFuture<>();
    Workers workers = queue.work(1, job -> ran.complete(job.payload()));
    try (workers) {
      assertThat(ran.get(60, TimeUnit.SECONDS)).isEqualTo(new Note("a"));
    }
  }

  @Test
  void aCallAtTheLimitOfATransactionLosesNoDeadLetter() throws Exception {
    Instant now = Instant.parse("2026-01-01T00:00:00Z");
    var queue =
        WorkQueue.builder("q", User1.class)
            .orderedBy(User1::id)
            .maxAttempts(1)
            .clock(() -> now)
            .open(kv);
    String id = queue.enqueue(new User1("a", "Rome"), Duration.ofSeconds(-1));
    queue.enqueue(new User1("a", "Oslo"));
    Workers workers =
        queue.work(
            1,
            job -> {
              throw new IllegalStateException();
            });
    try (workers) {
      Instances.await(() -> queue.statistics().deadLetters() == 1);
    }
    assertThat(queue.deadLetters().page(null, 1).items().get(0).failedAt()).isEqualTo(now);
    KeyRange jobs = KeyRange.prefix(bytes("q/"));
    List<KeyValue> before = kv.scan(jobs, 100);

    for (boolean retries : List.of(true, false)) {
      for (int room : List.of(4, retries ? 10 : 9)) { // the second is one key short
        Consumer<Transaction> body =
            tx -> {
              IntStream.range(room, 65_536).forEach(i -> tx.delete(Codec.int32().encode(i)));
              Runnable call =
                  retries ? () -> queue.in(tx).retry(id) : () -> queue.in(tx).discard(id);
              assertThatThrownBy(call::run).isInstanceOf(InvalidArgumentException.class);
              assertThat(tx.scan(KeyRange.prefix(bytes("q/dead/")), 9)).hasSize(1);
              assertThat(tx.scan(jobs, 100)).isEqualTo(before);
              throw new IllegalStateException("checked");
            };
        assertThatThrownBy(() -> atomically(kv, body)).hasMessage("checked");
      }
    }
  }

  @Test
  void anAttemptIsFencedAsSoonAsItIsInterrupted() throws Exception {
    CompletableFuture<Throwable> completion = new CompletableFuture<>();
    var queue =
        WorkQueue.builder("q", User1.class).timeout(Duration.ofMillis(1)).maxAttempts(1).open(kv);
    queue.enqueue(new User1("a", "Rome"));
    AtomicBoolean hasBodyRun = new AtomicBoolean();
    Workers workers =
        queue.work(
            1,
            job -> {
              try {
                completion.get();
              } catch (InterruptedException timedOut) {
                completion.complete(catchThrowable(() -> job.complete(tx -> hasBodyRun.set(true))));
              }
            });
    try (workers) {
      assertThat(completion.get(60, TimeUnit.SECONDS)).isInstanceOf(LockLostException.class);
    }
    assertThat(hasBodyRun).isFalse();
  }

  @Test
  void aGuardedTableDropsIndexes() {
    ReplicatedKv guarded = kv.guardedBy(tx -> {});
    Table<String, User1> table = table(User1.class).index("i", "city").open(guarded);
    atomically(
        kv, tx -> IntStream.range(0, 600).forEach(i -> table.in(tx).put(new User1("" + i, ""))));

    assertThatThrownBy(() -> table(User1.class).uniqueIndex("u", "city").open(guarded))
        .isInstanceOf(DuplicateKeyException.class);
    assertThat(table.dropIndex("i")).isTrue();
    assertThat(kv.scan(KeyRange.prefix(bytes("t/index/")), 1)).isEmpty();
  }

  @Test
  void aBodyLooksForADroppedIndexThroughItsTransactionWhoseTimeoutCounts() {
    List<String> calls = new CopyOnWriteArrayList<>();
    Table<String, User1> table =
        table(User1.class).index("i", "city").open(Decorated.of(kv, calls::add));
    table.dropIndex("i");
    table.put(new User1("ann", "Rome"));
    calls.clear();

    assertThatThrownBy(() -> kv.transact(tx -> table.in(tx).entriesBy("i")))
        .isInstanceOf(SchemaException.class);
    assertThat(calls).isEmpty();
  }

  @Test
  void aParallelStreamOfAnIndexReadsInTheThreadOfTheBody() {
    Table<String, User1> table = table(User1.class).index("i", "city").open(kv);
    atomically(
        kv,
        tx -> {
          IntStream.range(0, 3500).forEach(i -> table.in(tx).put(new User1("" + i, "")));
          assertThat(table.in(tx).entriesBy("i").stream().parallel().toList()).hasSize(3500);
        });
  }

  @Test
  void aKeyStaysTextInAMessage() {
    Table<String, User1> table = table(User1.class).uniqueIndex("u", "city").open(kv);
    String key = "ann\n\033[2J" + "x".repeat(5000);
    table.insert(new User1(key, "Rome"));
    List<Runnable> calls =
        List.of(
            () -> table.insert(new User1(key, "Oslo")),
            () -> table.insert(new User1("bob", "Rome")),
            () -> table.update(key, old -> new User1("bob", "Rome")));

    for (Runnable call : calls) {
      assertThat(catchThrowable(call::run).getMessage())
          .contains("\"ann\\x0a\\x1b[2Jxxx")
          .hasSizeLessThan(200);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"id\":\"a\",\"n\":\"1\"}", "{\"id\":\"a\",\"n\":1,\"line\":5}", "{"})
  void aWriteOverADamagedRowNamesItsKey(String json) {
    record Row(String id, int n, Line1 line) {}
    Table<String, Row> table = table(Row.class).index("n", "n").open(kv);
    kv.put(bytes("t/row/a"), bytes(json));

    assertThatThrownBy(() -> table.put(new Row("a", 1, null)))
        .isInstanceOf(CodecException.class)
        .hasMessageContaining("t/row/a");
    assertThat(stored("t/row/a")).isEqualTo(json);
  }

  @Test
  void aQueueOpensAfterItsKeysWereDeletedWhileItWasInUse() {
    var builder = WorkQueue.builder("q", User1.class);
    WorkQueue<User1> queue = builder.open(kv);
    queue.enqueue(new User1("a", "Rome"));
    kv.deletePrefix(bytes("q/"));
    queue.enqueue(new User1("b", "Oslo"));

    assertThat(builder.open(kv).statistics().depth()).isOne();
    kv.put(bytes("r/job/of a map"), bytes(""));
    assertThatThrownBy(() -> WorkQueue.builder("r", User1.class).open(kv))
        .hasMessageContaining("choose another name");
  }

  @Test
  void aJobThatIsTooLongForADeadLetterStaysAndHoldsUpNoOther() throws Exception {
    try (var small =
        ThrowawayGroup.start(
            1, node -> node.storeOptions(StoreOptions.defaults().withMaxValueBytes(32 << 10)))) {
      var queue =
          WorkQueue.builder("q", User1.class)
              .maxAttempts(1)
              .backoff(Duration.ofMillis(20), Duration.ofMillis(20))
              .open(small.kv());
      queue.enqueue(new User1("long", "x".repeat(30_000)));
      Workers workers =
          queue.work(
              1,
              job -> {
                if (job.attempt() < 3) {
                  throw new IllegalStateException();
                }
              });
      try (workers) {
        queue.enqueue(new User1("short", ""));
        Instances.await(() -> queue.statistics().depth() == 0);
      }
      assertThat(queue.deadLetters().stream().map(letter -> letter.payload().orElseThrow().id()))
          .containsExactly("short");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void workersEndWithTheirNode(boolean isGuarded) throws Exception {
    try (var group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv own = isGuarded ? group.kv().guardedBy(tx -> {}) : group.kv();
      WorkQueue<User1> queue = WorkQueue.builder("ending", User1.class).open(own);
      Workers _ = queue.work(2, job -> {});
      queue.enqueue(new User1("a", "Rome"));
      Instances.await(() -> queue.statistics().depth() == 0);
    }
    Instances.await(() ->
        Thread.getAllStackTraces().keySet().stream()
            .noneMatch(thread -> thread.getName().startsWith("kvorum-queue-ending")));
  }
}
