// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.records.Table;
import io.kvorum.records.internal.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands on a table with a unique index over elements, without letter case. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("NullAway.Init")
final class IndexFormsCommandsTest extends OneNodeFixture {

  record Page(String id, List<String> names) {}

  private static final Page TOO_MANY =
      new Page("a", IntStream.range(0, 1001).mapToObj(Integer::toString).toList());

  private Table<String, Page> pages;
  private Path file;

  @BeforeEach
  void fill(@TempDir Path dir) {
    file = dir.resolve("file.jsonl");
    kv.deletePrefix(bytes("t/"));
    pages = open();
    pages.put(page("a", "W", "z"), Duration.ofHours(1));
    pages.putAll(List.of(page("b", "x", "X"), page("c", "Y")));
  }

  @AfterEach
  void entriesAndRowsAgree() {
    run(0, "tables check t");
  }

  private Table<String, Page> open() {
    return Table.builder("t", Page.class, "id", String.class)
        .uniqueIndex("name", "lower(names[])")
        .open(kv);
  }

  private static Page page(String id, String... names) {
    return new Page(id, List.of(names));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String json(Page page) {
    return Json.text(Map.of("id", page.id(), "names", page.names()));
  }

  private Stream<String> listed(String options) {
    String out = run(0, "tables rows t --index=name" + options).out();
    return out.lines().skip(1).map(line -> line.split("\t", 2)[0]);
  }

  private String load(int code, Page... rows) throws IOException {
    Files.write(file, Stream.of(rows).map(row -> json(row)).toList());
    return output(code, "tables import t " + file);
  }

  @Test
  void rowsAreListedAndWritten() {
    assertThat(output(0, "tables")).contains("index name (lower(names[]))");
    assertThat(listed(" --equal=Z")).containsExactly("a");
    assertThat(listed(" --from=X --to=Z")).containsExactly("b", "c");

    run(1, "tables put t " + json(page("d", "v", "y")));
    assertThat(output(2, "tables put t " + json(TOO_MANY))).contains("field names is too long");
    run(0, "tables delete t c");
    run(0, "tables put t " + json(page("d", "v", "y")));
    assertThat(listed("")).containsExactly("d", "a", "b", "d", "a");
  }

  @Test
  void singleEntriesAreCheckedAndRepaired() {
    KeyRange index = KeyRange.prefix(bytes("t/index/"));
    List<KeyValue> sound = kv.scan(index, 10);
    kv.delete(sound.get(0).key());
    kv.put(sound.get(3).key(), bytes("a"));
    kv.put(bytes("t/index/1/\1v\0\1"), bytes("a"));

    assertThat(output(1, "tables check t")).contains("is missing", "another expiry", "stale entry");
    run(0, "tables repair t");
    assertThat(kv.scan(index, 10)).isEqualTo(sound);
  }

  @Test
  void duplicatesOfAPlannedIndexAreListed() {
    pages.dropIndex("name");
    pages.put(page("d", "v", "Z"));

    run(0, "tables check t --unique=names[]");
    assertThat(output(1, "tables check t --unique=lower(names[])")).contains("rows a and d");
    assertThat(output(2, "tables check t --unique=names")).contains("append []");
  }

  @Test
  void anImportedRowMayTakeElementsFromSeveralRows() throws IOException {
    assertThat(load(2, page("a", "x", "y"), page("c", "z"))).contains("the stored row \"b\"");
    assertThat(load(2, page("d", "u", "v"), page("e", "V"))).contains("line 1 has the same");
    assertThat(load(2, TOO_MANY)).contains("at most 1000");

    load(0, page("a", "x", "y"), page("b", "w"), page("c", "z"));
    assertThat(listed("")).containsExactly("b", "a", "a", "c");
  }

  @Test
  void anExportOfTheKeysComesBack() {
    run(0, "export --with-expiries --prefix=t/ " + file);
    kv.deletePrefix(bytes("t/"));
    run(0, "import " + file);
    assertThat(listed("")).containsExactly("a", "b", "c", "a");
  }

  @Test
  void anUndoBringsBackTheIndexAndItsFormat() {
    String undo = "undo --yes --overwrite --prefix=t/ --timestamp=" + kv.readTimestamp();
    pages.putAll(List.of(page("a", "v"), page("b", "w", "z")));
    pages.dropIndex("name");

    run(0, undo);
    assertThat(listed("")).containsExactly("a", "b", "c", "a");
    assertThat(kv.get(bytes("t/schema"))).startsWith(bytes("{\"format\":2,"));
  }

  @Test
  void anOldRowWithTooManyElementsIsReportedUntilItIsCorrected() {
    pages.dropIndex("name");
    pages.put(TOO_MANY);
    String undo = "undo --yes --overwrite --prefix=t/ --timestamp=" + kv.readTimestamp();
    pages.put(page("a", "0"));
    pages = open();

    assertThat(output(0, undo)).contains("1 duplicate or damaged row");
    assertThat(kv.scan(KeyRange.prefix(bytes("t/index/")), 10)).hasSize(2);
    pages.put(page("a", "0", "1"));
    assertThat(listed("")).containsExactly("a", "a", "b", "c");
  }
}
