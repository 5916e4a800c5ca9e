// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.fsm.interpret.LogTime;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files come as people save them. */
@Tag("locales")
class SourceTest {

  private static final Charset WINDOWS = Charset.forName("windows-1252");
  private static final int MAX_BYTES = 1_000;

  @TempDir Path folder;
  private List<String> said = List.of();
  private final SourceOptions options = new SourceOptions();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "key,value\na,1\nb,\u00fc\n",
        "key,value\r\na,1\r\nb,\u00fc\r\n",
        "key;value\na;1\nb;\u00fc",
        "key\tvalue\na\t1\nb\t\u00fc\n",
        "key\tvalue\na\t1\n   \nb\t\u00fc\n",
        "key, value\na, 1\nb, \u00fc\n",
        "sep=;\nkey;value\na;1\nb;\u00fc\n",
        "Our customers,\n\nkey,value,\na,1,\n,,\nb,\u00fc,\n,,\n\n",
        "\"Key\" , \"VALUE\"\n\"a\" , \"1\"\n b , \u00fc ",
        "value,comment,key\n1,x,a\n\u00fc,,b\n",
        "\"Last, First\",key,value,notes\n\"Doe, Jane\",a,1,hello\n,b,\u00fc,\n",
        "\"Name\n(last, first)\",key,value\n\"Doe, Jane\",a,1\n,b,\u00fc\n",
        "Tubes of 5\"\nkey,value\na,1\nb,\u00fc\n",
        "key_hex,Value (Base64)\n61,MQ==\n0x62,w7w\n",
        "{\"key\":\"a\",\"value\":\"1\"}\n\n{\"value\":\"\u00fc\",\"key\":\"b\"}",
        "[\n {\"key\": \"a\",\n  \"value\": \"1\"},\r\n {\"key\": \"b\", \"value\": \"\\u00fc\"}]"
      })
  void aFileIsReadHoweverItWasSaved(String text) throws IOException {
    for (String mark : List.of("", "\uFEFF")) {
      for (Charset charset : mark.isEmpty() ? List.of(UTF_8) : List.of(UTF_8, UTF_16LE)) {
        assertThat(read((mark + text).getBytes(charset), null))
            .as("%s in %s", text, charset)
            .containsExactly(entry("a", "1"), entry("b", "\u00fc"));
      }
    }
    assertThat(read(text.getBytes(WINDOWS), WINDOWS))
        .containsExactly(entry("a", "1"), entry("b", "\u00fc"));
  }

  @Test
  void aFileThatCannotBeUsedIsRefusedByItsLine() {
    refused("a,1\nb,2\n", "no line names the columns");
    refused("", "is empty");
    refused("key,value\na,1\nb,2,3\n", "line 3: there are more cells than columns");
    refused("key,value,note\na,1,\nb,4,50,\n", "line 3: there are more cells than columns");
    refused("title\nkey,value\n\"a\nb\",1\n,2\n", "line 5: the key is empty");
    refused("key,value\na,1\nb\n", "line 3: there is no value");
    refused("key,value\na,\"1\nb,2\n", "line 2: a quoted cell is malformed");
    refused("key,value_hex\n\na,0g\n", "line 3: the value_hex cannot be used: the text is not hex");
    refused("key,key_hex,value\na,00,1\n", "line 1: two columns hold the key");
    refused("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\"}", "line 2: there is no value");
    refused("{\"key\":\"a\",\"value\":1}\n", "line 1: the value is not a string");
    refused("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":", "line 2: invalid JSON");
    assertThatThrownBy(() -> read("{".getBytes(UTF_8), null))
        .hasMessageEndingWith("expected close marker for Object");
    assertThatThrownBy(() -> read("{\"key\":NaN}")).hasMessageEndingWith("token 'NaN'");
    refused("{\"key\":\"a\",\"value\":\"\\ud800\"}", "a lone surrogate");
    assertThatThrownBy(() -> read("key,value\na,1\nb,\u00fc\n".getBytes(WINDOWS), null))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("line 3: the value has bytes that are not UTF-8");
  }

  @Test
  void whatIsDroppedIsReported() throws IOException {

    assertThat(read("My list\n\nkey,,value,owner\na,x,1,me\nkvorum.lock/seat/a,,1,\n"))
        .containsExactly("a=1");
    assertThat(said)
        .containsExactly(
            "file: only keys and values are read, not owner, column 2",
            "file, line 1: skipped, because the header comes later",
            "file, line 5: left out, because keys below kvorum.lock/ are locks");

    assertThat(
            read(
                "{\"key\":\"a\",\"value\":\"1\",\"ttl\":5,\"owner\":\"x\"}\n"
                    + "{\"key\":\"b\",\"tags\":[1,{}],\"value\":\"2\"}"))
        .containsExactly("a=1", "b=2");
    assertThat(said).containsExactly("file: only keys and values are read, not ttl, owner, tags");

    assertThat(read("key,value\n" + "kvorum.lock/a,1\n".repeat(8))).isEmpty();
    assertThat(said).singleElement().asString().contains("lines 2, 3, 4, 5, 6 and 3 more: ");
    assertThat(read("key,value\nb,1\na,2\n")).hasSize(2);
    assertThat(said).isEmpty();
  }

  @Test
  void aPairOfApostrophesStaysAndAGuardGoes() throws IOException {
    assertThat(read("key,value\nopt,'--verbose'\nmail,'@home'\n"))
        .containsExactly("opt='--verbose'", "mail='@home'");
    assertThat(said).isEmpty();

    assertThat(read("\"key\",value\n\"a\",\"'-x'\"\n")).containsExactly("a=-x'");
  }

  @Test
  void filesMayBeJoined() throws IOException {
    String header = "\"key\",\"value\"\n";
    for (String mark : List.of("", "\uFEFF")) {
      assertThat(read(header + "\"a\",\"1\"\n" + mark + header + "\"b\",\"2\"\n"))
          .containsExactly("a=1", "b=2");
      assertThat(said).containsExactly("file, line 3: skipped, because it repeats the header");
    }
    assertThat(read(header + "\"a\",\"1\"\n" + header + "\"z\",\"2\"\n"))
        .as("an export with such an entry")
        .containsExactly("a=1", "key=value", "z=2");
    assertThat(said).singleElement().asString().contains("line 3: looks like a header");
    refused("key,value\na,1\nvalue,key\n2,b\n", "line 3: a second header names different columns");
    refused("key,value\na,1\nkey_hex,value\n62,2\n", "line 3: a second header");
  }

  @Test
  void theOutputOfEtcdctlAndAMapAreKnown() throws IOException {
    String list =
        """
        [{"key":"L2E=","create_revision":2,"mod_revision":2,"version":1,"value":"OA==","lease":0},
         {"key":"L2I=","create_revision":3,"mod_revision":3,"version":1},
         {"key":"L2M=","create_revision":4,"mod_revision":4,"version":1,"lease":7587869389411}]\
        """;
    assertThat(read(list)).containsExactly("/a=8", "/b=");
    assertThat(
            read(
                "{\"header\":{\"cluster_id\":12047918965583209921},\"kvs\":"
                    + list
                    + ",\"more\":true,\"count\":3}"))
        .containsExactly("/a=8", "/b=");
    assertThat(said)
        .containsExactly(
            "file: only keys and values are read, not create_revision, mod_revision, version, lease",
            "file, line 2: an entry without a value gets an empty one",
            "file, line 3: left out, because it ends with a lease of etcd; without the field lease"
                + " it is imported, and never expires",
            "file, line 3: etcd says that it has more entries than this file");
    assertThat(read("{\"key\":\"flat\",\"value\":\"1\",\"lease\":12}")).containsExactly("flat=1");
    assertThat(read("{\"header\":{\"revision\":1}}")).isEmpty();

    assertThat(read("{\"a\":\"1\",\"kvs\":\"2\"}")).containsExactly("a=1", "kvs=2");
    assertThat(said).containsExactly("file, line 1: the names of this object are taken as keys");
    refused("{\"a\":\"1\",\n\"b\":{}}", "line 2: the value is not a string");
    refused(
        "{\"id\":\"1\",\"name\":\"x\"}\n{\"id\":\"2\",\"name\":\"y\"}", "line 1: there is no key");
    refused("{\"name\":\"a\",\"value\":\"1\"}", "line 1: there is no key");
  }

  @Test
  void everyCharacterIsText() throws IOException {
    assertThat(read("{\"key\":\"k\",\"value\":\"\\uFFFF\"}")).containsExactly("k=\uFFFF");
    assertThat(read("key,value\n\uFFFF,\ud83c\udfff")).containsExactly("\uFFFF=\ud83c\udfff");
  }

  @Test
  void anExpiryIsATimeWithAZone() throws IOException {
    String expected = "a=1 until 2030-01-31T12:00:00.250Z";
    assertThat(read("key,value,Expire At\na,1,2030-01-31 14:00:00.25+02:00\nb,2,\nc,3\n"))
        .containsExactly(expected, "b=2", "c=3");
    assertThat(
            read(
                """
                {"key":"a","value":"1","expire_at":"2030-01-31T12:00:00.250Z"}
                {"key":"b","value":"2","expire_at":null}
                {"key":"c","value":"3","expire_at":"1970-01-01T00:00:00Z"}\
                """))
        .containsExactly(expected, "b=2", "c=3 until 1970-01-01T00:00:00.001Z");
    for (String time : List.of("17:30:00.25+0530", "10:00:00.25-02", "17:30:00.25+05:30")) {
      assertThat(read("key,value,expire_at\na,1,2030-01-31T" + time)).containsExactly(expected);
    }
    refused("key,value,expire_at\na,1,2030-02-30T12:00Z\n", "line 2: the expire_at is not a time");
    refused("key,value,expire_at\na,1,2030-01-31 12:00\n", "line 2: the expire_at is not a time");
    refused(
        "{\"key\":\"a\",\"value\":\"1\",\"expire_at\":1900000000}", "the expire_at is not a time");
    refused("{\"key\":\"a\",\"value\":\"1\",\"expire_at\":{}}", "the expire_at is not a time");
  }

  @Test
  void limitsAreCheckedWithTheLine() throws IOException {
    String most = "x".repeat(MAX_BYTES);
    assertThat(read("key,value\na," + most)).hasSize(1);
    assertThat(read("key,value_hex\na," + "78".repeat(MAX_BYTES))).containsExactly("a=" + most);
    refused(
        "key,value\na,1\nb,x" + most, "line 3: the value has 1001 bytes; a value may have 1000");
    refused("\n{\"key\":\"a\",\"value\":\"x" + most + "\"}", "line 2: the value has 1001 bytes");
    refused("key,value\n" + "k".repeat(65_537) + ",1", "line 2: the key has 65537 bytes");
    String endless = most.repeat(2_000);
    refused("key,value\na,1\nb,\"" + endless, "line 3: the row is too long");
    refused("key,value\na,1" + ",".repeat(200_000), "line 2: the row has more than 100000 cells");
    refused("\n{\"key\":\"a\",\"value\":\"" + endless + "\"}", "line 2: the JSON is too long");
    refused(endless, "no line names the columns");
  }

  @Test
  void bytesThatDoNotFitNameTheCharset() {
    for (String text :
        List.of(
            "key,value\na,\u4e00\n",
            "\u7530\u4e2d\nkey,value\n",
            "{\"key\":\"a\",\"value\":\"1\"}")) {
      for (Charset unmarked : List.of(UTF_16LE, UTF_16BE)) {
        assertThatThrownBy(() -> read(text.getBytes(unmarked), null))
            .hasMessageContaining("--charset");
      }
    }
    assertThatThrownBy(() -> read("M\u00e4rz\nkey,value\na,1\n".getBytes(WINDOWS), null))
        .hasMessageContainingAll("line 1", "--charset");
  }

  @Test
  void aMarkOverrulesTheNamedCharset() throws IOException {
    for (String charset : List.of("UTF-8", "UTF-16BE", "UTF-16LE", "UTF-32BE", "UTF-32LE")) {
      assertThat(read("\uFEFFkey,value\na,\u00fc".getBytes(Charset.forName(charset)), WINDOWS))
          .containsExactly("a=\u00fc");
    }
  }

  /* The file, its database, and the entry by that database and by a spreadsheet. */
  static Stream<Arguments> aCellWithTwoReadingsNeedsItsOrigin() {
    return Stream.of(
        Arguments.of("key,value\na, b\n", Origin.POSTGRES, "a= b", "a=b"),
        Arguments.of("key,value\n'+49,''=x\n", Origin.SQLITE, "'+49=''=x", "+49='=x"),
        Arguments.of("key\tvalue\na\tb\\nc\n", Origin.MYSQL, "a=b\nc", "a=b\\nc"),
        Arguments.of("key\tvalue\na\t\"b\"\n", Origin.MYSQL, "a=\"b\"", "a=b"),
        Arguments.of("\"key\",\"value\"\n1,\"'+47\"\n", Origin.OTHER, "1='+47", "1=+47"),
        Arguments.of("key,value\na,NULL\n", Origin.POSTGRES, "a=NULL", "a=NULL"));
  }

  @ParameterizedTest
  @MethodSource
  void aCellWithTwoReadingsNeedsItsOrigin(String file, Origin from, String exact, String typed)
      throws IOException {
    assertThatThrownBy(() -> read(file)).hasMessageContainingAll("line 2: the ", "--from");
    options.from = from;
    assertThat(read(file)).containsExactly(exact);
    options.from = Origin.SPREADSHEET;
    assertThat(read(file)).containsExactly(typed);
  }

  @Test
  void theNullOfADatabaseIsNoValue() {
    options.from = Origin.POSTGRES;
    refused("key\tvalue\na\t\\N\n", "line 2: there is no value");
  }

  @Test
  void theWordForNullIsNoValueAndNoExpiry() throws IOException {
    refused("key,value,expire_at\na,1,NA\n", "--null NA");
    options.nullWord = "NA";
    assertThat(read("key,value,expire_at\na,1,NA\nb,\"NA\",\n")).containsExactly("a=1", "b=NA");
    refused("key,value\na,NA\n", "line 2: there is no value");
  }

  private void refused(String content, String why) {
    assertThatThrownBy(() -> read(content.getBytes(UTF_8), null))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining(why);
  }

  private List<String> read(String content) throws IOException {
    return read(content.getBytes(UTF_8), null);
  }

  private List<String> read(byte[] content, @Nullable Charset charset) throws IOException {
    List<String> entries = new ArrayList<>();
    Notices notices = new Notices();
    options.charset = charset;
    try (Source source = Source.open(Files.write(folder.resolve("file"), content), options)) {
      source.read(
          "reading",
          MAX_BYTES,
          notices,
          (put, place) -> {
            Instant end = Instant.ofEpochMilli(LogTime.millisOf(put.expireAt()));
            entries.add(
                entry(new String(put.key(), UTF_8), new String(put.value(), UTF_8))
                    + (put.expireAt() == 0 ? "" : " until " + end));
          });
    }
    said = notices.sentences("file", "keys and values");
    return entries;
  }

  private static String entry(String key, String value) {
    return key + '=' + value;
  }
}
