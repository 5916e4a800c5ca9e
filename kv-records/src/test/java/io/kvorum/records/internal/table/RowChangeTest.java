// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.CodecException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Binder;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.IndexedField;
import io.kvorum.records.internal.schema.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RowChangeTest {

  record Post(String id, String title, List<String> tags) {}

  private static final Index TITLE = index(true, "title");
  private static final Index TAGS = index(true, "tags[]");

  private final Shape shape = new Shape();

  RowChangeTest() {
    new Binder("t", Post.class).bind(shape);
  }

  private static Index index(boolean isUnique, String field) {
    return new Index("t", "i", "1", List.of(IndexedField.parse(field)), isUnique, true);
  }

  private static Map<String, Object> titled(@Nullable Object title) {
    return Json.object(Json.parse("{\"title\":" + Json.text(title) + "}"));
  }

  private static Map<String, Object> tagged(List<String> tags) {
    return Map.of("tags", tags);
  }

  private RowChange change(
      @Nullable Map<String, Object> old, @Nullable Map<String, Object> next, boolean newExpiry) {
    return new RowChange(
        shape, "t/row/#".getBytes(UTF_8), "#".getBytes(UTF_8), old, next, newExpiry);
  }

  /** The indexed text, followed by # if the key ends with the primary key. */
  private static String text(byte[] key) {
    return new String(key, UTF_8).replace("t/index/1/", "").replaceAll("[\0\1]", "");
  }

  private static List<String> texts(List<Index.Entry> entries) {
    return entries.stream().map(entry -> text(entry.key())).toList();
  }

  private static String show(RowChange.Entries entries) {
    return "+"
        + texts(entries.added())
        + " ="
        + texts(entries.renewed())
        + " -"
        + texts(entries.outdated())
        + " reads "
        + entries.keysToRead().map(RowChangeTest::text).toList();
  }

  @Test
  void anInsertAddsAnUpdateSwapsAndARemovalOutdates() {
    assertThat(show(change(null, titled("a"), false).in(TITLE)))
        .isEqualTo("+[a] =[] -[] reads [a]");
    assertThat(show(change(titled("a"), titled("b"), false).in(TITLE)))
        .isEqualTo("+[b] =[] -[a] reads [b, a]");
    assertThat(show(change(titled("a"), null, false).in(TITLE)))
        .isEqualTo("+[] =[] -[a] reads [a]");
  }

  @Test
  void anEqualValueIsTouchedOnlyForANewExpiry() {
    Index lower = index(true, "lower(title)");
    assertThat(show(change(titled("a"), titled("A"), false).in(lower)))
        .isEqualTo("+[] =[] -[] reads []");
    assertThat(show(change(titled("a"), titled("A"), true).in(lower)))
        .isEqualTo("+[] =[a] -[] reads [a]");
  }

  @Test
  void onlyExclusiveEntriesAreRead() {
    assertThat(show(change(titled("a"), titled("b"), false).in(index(false, "title"))))
        .isEqualTo("+[b#] =[] -[a#] reads []");
    assertThat(show(change(titled(null), titled("b"), false).in(TITLE)))
        .isEqualTo("+[b] =[] -[#] reads [b]");
  }

  @Test
  void theListsAreTheDifferenceOfTheElements() {
    Random random = new Random(1);
    for (int round = 0; round < 200; round++) {
      List<String> old = random.ints(random.nextInt(5), 0, 6).mapToObj(i -> "t" + i).toList();
      List<String> next = random.ints(random.nextInt(5), 0, 6).mapToObj(i -> "t" + i).toList();
      boolean newExpiry = random.nextBoolean();

      RowChange.Entries entries = change(tagged(old), tagged(next), newExpiry).in(TAGS);

      assertThat(texts(entries.added()))
          .isEqualTo(next.stream().distinct().filter(tag -> !old.contains(tag)).toList());
      assertThat(texts(entries.renewed()))
          .isEqualTo(next.stream().distinct().filter(t -> newExpiry && old.contains(t)).toList());
      assertThat(texts(entries.outdated()))
          .isEqualTo(old.stream().distinct().filter(tag -> !next.contains(tag)).toList());
      assertThat(entries.excess()).isEmpty();
    }
  }

  @Test
  void aRowBeyondTheLimitsMayStayOrGoAndGetsAllEntriesWhenItFitsAgain() {
    List<String> tags = new ArrayList<>(IntStream.range(0, 1_001).mapToObj(i -> "t" + i).toList());
    Map<String, Object> beyond = tagged(tags);

    assertThat(change(null, tagged(tags.subList(0, 1_000)), false).in(TAGS).excess()).isEmpty();
    assertThat(change(null, beyond, false).in(TAGS).excess()).isPresent();
    assertThat(change(beyond, beyond, true).in(TAGS).excess()).isPresent();
    assertThat(change(beyond, beyond, false).in(TAGS).excess()).isEmpty();
    assertThat(change(beyond, null, false).in(TAGS).excess()).isEmpty();
    assertThat(texts(change(beyond, tagged(Arrays.asList("t0", "x")), false).in(TAGS).renewed()))
        .containsExactly("t0");
    assertThat(change(null, titled("x".repeat(70_000)), false).in(TITLE).excess()).isPresent();
  }

  @Test
  void aDamagedOldRowIsNamed() {
    assertThatThrownBy(() -> change(titled(true), titled("a"), false).in(TITLE))
        .isInstanceOf(CodecException.class)
        .hasMessageContaining("t/row/#");
  }
}
