// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.cli.transfer.format.CellOutput;
import io.kvorum.cli.transfer.format.FileFormat;
import io.kvorum.records.Table;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The columns of a key of several fields, by their short and their full names. */
@Tag("slow")
@SuppressWarnings("NullAway.Init")
final class CompositeKeyFilesTest extends OneNodeFixture {

  record Key(long articleId, @Nullable String tag) {}

  record Tagging(Key id, int weight) {}

  record Shadowed(Key id, String tag) {}

  private Path file;

  @BeforeEach
  void clear(@TempDir Path dir) {
    file = dir.resolve("rows");
    kv.deletePrefix("links/".getBytes(UTF_8));
  }

  private <R extends Record> Table<Key, R> open(Class<R> row) {
    return Table.builder("links", row, "id", Key.class).open(kv);
  }

  private Run load(int code, String options, String content) throws IOException {
    return run(
        code, ("tables import links " + Files.writeString(file, content) + " " + options).strip());
  }

  /* The options, the file, and the tag of its row. */
  static Stream<Arguments> theColumnsFillTheKey() {
    return Stream.of(
        Arguments.of("--from postgres", "article_id,tag,weight\n1,a,3\n", "a"),
        Arguments.of("--from mysql", "weight\tTAG\tArticleId\n3\ta\t1\n", "a"),
        Arguments.of("--from sqlite", "[{\"article_id\":1,\"tag\":\"a\",\"weight\":3}]", "a"),
        Arguments.of("", "Links\n\nArticle id;Tag;Weight\n1;a;3\n", "a"),
        Arguments.of("", "id.article_id,tag,weight\n1,a,3\n", "a"),
        Arguments.of("--ignore-unknown", "article_id,tag,weight,more\n1,id,3,x\n", "id"),
        Arguments.of("--ignore-unknown", "article_id,id.tag,weight\n1,a,3\n", "a"),
        // These files have a whole key without their short names.
        Arguments.of("--ignore-unknown", "id.articleId,id.tag,tag,weight\n1,a,b,3\n", "a"),
        Arguments.of("--ignore-unknown", "id.articleId,tag,weight\n1,b,3\n", null),
        Arguments.of(
            "--ignore-unknown",
            "{\"id\":{\"articleId\":1,\"tag\":\"a\"},\"articleId\":2,\"tag\":\"b\",\"weight\":3}",
            "a"));
  }

  @ParameterizedTest
  @MethodSource
  void theColumnsFillTheKey(String options, String content, @Nullable String tag)
      throws IOException {
    Table<Key, Tagging> links = open(Tagging.class);
    load(0, options, content);
    assertThat(links.entries().map(KvEntry::getValue).stream())
        .containsExactly(new Tagging(new Key(1, tag), 3));
  }

  @Test
  void aWorkbookMayHaveShortNamesToo() throws IOException {
    Table<Key, Tagging> links = open(Tagging.class);
    try (OutputStream out = Files.newOutputStream(file)) {
      CellOutput sheet =
          CellOutput.of(FileFormat.XLSX, out, "links", List.of("article_id", "tag", "weight"));
      sheet.row(List.of("1", "a", "3"), () -> "the row");
      sheet.finish();
    }
    assertThat(run(0, "tables import links " + file).err()).doesNotContain("sheet");
    assertThat(links.get(new Key(1, "a"))).isEqualTo(new Tagging(new Key(1, "a"), 3));
  }

  @Test
  void anIncompleteKeyIsRefusedWithTheNamesOfItsColumns() throws IOException {
    Table<Key, Shadowed> links = open(Shadowed.class);
    for (String content :
        List.of("article_id,tag\n1,a\n", "{\"article_id\":1,\"tag\":\"a\"}", "1,a\n")) {
      assertThat(load(2, "--from postgres", content).err()).contains("id.articleId, id.tag");
    }
    assertThat(load(2, "", "article_id,ArticleId,id.tag\n1,2,a\n").err()).contains("given twice");
    assertThat(links.entries().count()).isZero();
    load(0, "--from postgres", "article_id,tag,id.tag\n1,a,b\n");
    assertThat(links.get(new Key(1, "b"))).isEqualTo(new Shadowed(new Key(1, "b"), "a"));
  }
}
