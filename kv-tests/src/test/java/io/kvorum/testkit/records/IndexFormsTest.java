// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Indexes over elements, and without letter case. */
@KvorumTest
class IndexFormsTest {

  private final ReplicatedKv kv;

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  IndexFormsTest(ReplicatedKv kv) {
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

  record Post(String id, String title, List<String> tags) {}

  record Line(String sku, int count) {}

  record Order(
      String id, Optional<List<Line>> lines, Set<Integer> gates, Map<String, Line> saved) {}

  private static Post post(String id, String... tags) {
    return new Post(id, id, Arrays.asList(tags));
  }

  private static List<String> tags(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private static List<String> ids(KvListing<? extends KvEntry<String, ?>> listing) {
    return listing.stream().map(KvEntry::getKey).toList();
  }

  private List<KeyValue> entries() {
    return kv.scan(KeyRange.prefix(bytes("t/index/")), 10_000);
  }

  @Test
  void aRowHasOneEntryForEachDifferentElement() {
    Table<String, Post> posts = table(Post.class).index("i", "tags[]", "title").open(kv);
    posts.insertAll(
        List.of(
            post("a", "y", "x", "y"), post("b", "x", null), post("c"), new Post("d", "", null)));

    assertThat(ids(posts.entriesBy("i"))).containsExactly("b", "a", "b", "a");
    assertThat(ids(posts.entriesBy("i").under("x").from("b"))).containsExactly("b");
    assertThat(ids(posts.entriesBy("i").under((Object) null))).containsExactly("b");

    assertThat(posts.entriesBy("i").count()).isEqualTo(4);
    atomically(kv, tx -> assertThat(ids(posts.in(tx).entriesBy("i"))).hasSize(4));

    posts.put(post("a", "z", "y"));
    posts.remove("b");
    assertThat(ids(posts.entriesBy("i").from("y"))).containsExactly("a", "a");
    assertThat(entries()).hasSize(2);
  }

  @Test
  void aPathGoesThroughElementsWhoseFieldsMayChange() {
    record Item(String code, int count, String note) {}
    record Next(
        String id, Optional<List<Item>> lines, Set<Integer> gates, Map<String, Line> saved) {}
    Table<String, Order> v1 =
        table(Order.class).index("sku", "lower(lines[].sku)").index("gate", "gates[]").open(kv);
    v1.put(new Order("a", Optional.of(List.of(new Line("K", 1))), Set.of(10, -2), Map.of()));
    v1.put(new Order("b", Optional.empty(), Set.of(9), Map.of()));
    Table<String, Next> v2 =
        table(Next.class)
            .renamed("lines.sku", "lines.code")
            .added("lines.note", "none")
            .index("sku", "lower(lines[].code)")
            .index("note", "lines[].note")
            .open(kv);
    v1.put(new Order("c", Optional.of(List.of(new Line("k", 1))), Set.of(), Map.of()));

    assertThat(ids(v1.entriesBy("gate"))).containsExactly("a", "b", "a");
    assertThat(ids(v2.entriesBy("sku").under("K"))).containsExactly("a", "c");
    assertThat(ids(v2.entriesBy("note").under("none"))).containsExactly("a", "c");
  }

  @Test
  void lookupsBoundsAndUniquenessIgnoreLetterCase() {
    Table<String, Post> posts = table(Post.class).uniqueIndex("i", "lower(title)").open(kv);
    posts.insertAll(List.of(post("ann"), post("Bob"), post("cy"), post("\u00c9va")));

    assertThat(posts.getBy("i", "\u00e9VA")).isEqualTo(post("\u00c9va"));
    assertThat(ids(posts.entriesBy("i").from("B").to("D"))).containsExactly("Bob", "cy");
    assertThatThrownBy(() -> posts.put(post("BOB"))).isInstanceOf(DuplicateKeyException.class);
    posts.put(new Post("Bob", "BOB", List.of()));
    assertThat(posts.getBy("i", "bob").title()).isEqualTo("BOB");
  }

  @Test
  void aUniqueElementMayRepeatOnlyWithinItsRow() {
    var unique = table(Post.class).uniqueIndex("i", "lower(tags[])");
    table(Post.class).open(kv).putAll(List.of(post("a", "x", "X", null), post("b", null, "X")));
    assertThatThrownBy(() -> unique.open(kv))
        .isInstanceOf(DuplicateKeyException.class)
        .hasMessageContaining("--unique 'lower(tags[])'");
    assertThat(stored("t/schema")).startsWith("{\"format\":1,");

    table(Post.class).open(kv).put(post("b", null, "y"));
    Table<String, Post> posts = unique.open(kv);
    atomically(
        kv,
        tx -> {
          assertThatThrownBy(() -> posts.in(tx).put(post("c", "free", "Y")))
              .isInstanceOf(DuplicateKeyException.class);
          posts.in(tx).put(post("a"));
          posts.in(tx).put(post("b", "y", "x"));
        });
    assertThat(posts.getBy("i", "X").id()).isEqualTo("b");
    assertThat(entries()).hasSize(2);
  }

  @Test
  void everyEntryHasTheExpiryOfItsRow() {
    table(Post.class).open(kv).put(post("a", "x", "y"), Duration.ofHours(1));
    Table<String, Post> posts = table(Post.class).index("i", "tags[]").open(kv);
    List<Runnable> writes =
        List.of(
            () -> {},
            () -> posts.update("a", old -> post("a", "y", "z")),
            () -> posts.expireAfter("a", Duration.ofHours(2)),
            () -> posts.put(post("a", "z", "x"), Duration.ofHours(3)),
            () -> posts.put(post("a", "x", "y")));
    for (Runnable write : writes) {
      write.run();
      assertThat(entries())
          .map(entry -> kv.expiryOf(entry.key()))
          .isEqualTo(Collections.nCopies(2, posts.expiryOf("a")));
    }
  }

  @Test
  void theStoredFormatIsFixedAndEndsWithTheLastSuchIndex() {
    Table<String, Post> posts =
        table(Post.class).index("i", "tags[]").uniqueIndex("j", "lower(title)").open(kv);
    posts.put(post("A", "X"));

    assertThat(entries())
        .map(entry -> new String(entry.key(), UTF_8))
        .containsExactly("t/index/1/\1X\0\1A", "t/index/2/\1a\0\1");
    assertThat(stored("t/schema"))
        .contains("\"fields\":[[\"tags\",\"[]\"]]", "\"fields\":[{\"lower\":[\"title\"]}]");
    posts.dropIndex("i");
    assertThat(stored("t/schema")).startsWith("{\"format\":2,");
    posts.dropIndex("j");
    assertThat(stored("t/schema")).startsWith("{\"format\":1,");
  }

  @Test
  void anUnsuitableDeclarationChangesNothing() {
    table(Order.class).index("id", "id").open(kv);
    String before = stored("t/schema");
    String[][] refusals = {
      {"gates", "append []"},
      {"lines.sku", "as in lines[].sku"},
      {"lines[]", "not a single sortable value"},
      {"saved[].sku", "a list or set"},
      {"id[]", "a list or set"},
      {"[]", "a list or set"},
      {"gates[][]", "a list or set"},
      {"gates.[]", "has no field"},
      {"gates[0]", "has no field"},
      {"lower(gates[])", "needs a String"},
      {"lower(lower(id))", "has no field"},
      {"lower(id", "has no field"},
      {"lower()", "has no field"},
      {"lines[].sku gates[]", "only one []"}
    };
    for (String[] refusal : refusals) {
      assertThatThrownBy(() -> table(Order.class).index("i", refusal[0].split(" ")).open(kv))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining(refusal[1]);
    }
    assertThatThrownBy(() -> table(Order.class).index("id", "lower(id)").open(kv))
        .hasMessageContaining("another definition");
    assertThat(stored("t/schema")).isEqualTo(before);
  }

  @Test
  void theDefaultOfUniqueElementsMustBeEmpty() {
    record Untagged(String id, String title) {}
    table(Untagged.class).open(kv).putAll(List.of(new Untagged("a", ""), new Untagged("b", "")));
    var tagged = table(Post.class).uniqueIndex("i", "tags[]");

    assertThatThrownBy(() -> tagged.added("tags", List.of("x")).open(kv))
        .isInstanceOf(SchemaException.class)
        .hasMessageContaining("the default of field tags[]");
    assertThat(ids(tagged.added("tags", List.of()).open(kv).entriesBy("i"))).isEmpty();
  }

  @Test
  void theEntriesOfARowAreBounded() {
    var indexed = table(Post.class).index("i", "tags[]", "title");
    Post tooMany = new Post("a", "", tags("", 1001));
    table(Post.class).open(kv).put(tooMany);
    assertThatThrownBy(() -> indexed.open(kv)).hasMessageContaining("at most 1000 different");

    table(Post.class).open(kv).put(new Post("a", "", Collections.nCopies(2000, "0")));
    Table<String, Post> posts = indexed.open(kv);
    posts.put(new Post("a", "", tags("", 1000)));
    for (Post refused : List.of(tooMany, new Post("a", "x".repeat(60_000), tags("", 20)))) {
      assertThatThrownBy(() -> posts.put(refused))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("of table \"t\" are too long for index \"i\"");
    }
    assertThat(entries()).hasSize(1000);
  }

  @Test
  @Tag("slow")
  void aBuildTakesMoreEntriesThanOneTransactionCould() {
    table(Post.class)
        .open(kv)
        .putAll(tags("", 40).stream().map(id -> new Post(id, "", tags("", 900))).toList());
    Table<String, Post> posts = table(Post.class).index("i", "tags[]").open(kv);
    assertThat(ids(posts.entriesBy("i").under("899"))).hasSize(40);
  }

  @Test
  @Tag("slow")
  void aWriteThatFillsItsTransactionChangesAllOrNothing() {
    Table<String, Post> posts = table(Post.class).index("i", "tags[]").open(kv);
    posts.put(post("a", "x", "y"));
    KeyRange all = KeyRange.prefix(bytes("t/"));
    List<KeyValue> before = kv.scan(all, 100);
    Map<Integer, Consumer<Table<String, Post>>> writesByRoom =
        Map.of(7, table -> table.put(post("a", "v", "w")), 5, table -> table.remove("a"));
    writesByRoom.forEach((needed, write) -> {
      for (int room = 3; room <= needed; room++) {
        int left = room;
        Runnable attempt =
            () ->
                atomically(
                    kv,
                    tx -> {
                      IntStream.range(left, 65_536)
                          .forEach(i -> tx.delete(Codec.int32().encode(i)));
                      Throwable refusal = catchThrowable(() -> write.accept(posts.in(tx)));
                      assertThat(refusal != null).isEqualTo(left < needed);
                      assertThat(tx.scan(all, 100).equals(before)).isEqualTo(left < needed);
                      throw new IllegalStateException("checked");
                    });
        assertThatThrownBy(attempt::run).hasMessage("checked");
      }
    });
  }
}
