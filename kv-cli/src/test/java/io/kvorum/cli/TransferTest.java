// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What is exported comes back as it was. */
@Timeout(120)
@Tag("slow")
class TransferTest {

  private static final byte[] ANY = {0, (byte) 0xFF, '\n', '"', 27};

  @TempDir Path folder;

  private List<KeyValue> strange() {
    return List.of(
        entry(" spaced ", "  "),
        entry("'=x", "''+"),
        entry("+49 30", "@home"),
        entry("-5", "\t"),
        entry("=1+1", "a,b;c\r\n\"d\"\n"),
        entry("empty", ""),
        entry("\u202Eknup", "\u05e9\u05dc\u05d5\u05dd"),
        entry("\u00fcber", "\ud83d\ude00"));
  }

  @Test
  void everythingComesBackFromEveryFormat() throws IOException {
    Path data = folder.resolve("data");
    List<KeyValue> entries = strange();
    try (KvNode node = KvNode.open(data)) {
      node.awaitLeader(Duration.ofSeconds(30));
      for (KeyValue entry : entries) {
        var _ = node.kv().put(entry.key(), entry.value());
      }
    }
    for (String name : List.of("all.csv", "all.tsv", "all.jsonl", "all.xlsx")) {
      Path file = folder.resolve(name);
      Run export = run("export", "--dir", data, file);
      assertThat(export.code()).as(export.err()).isZero();
      Path copy = folder.resolve("copy-" + name);
      Run imported = run("import", "--dir", copy(copy), file);
      assertThat(imported.code()).as(imported.err()).isZero();
      assertThat(content(copy)).containsExactlyInAnyOrderElementsOf(entries);
      assertThat(run("export", "--dir", data, file).code()).isEqualTo(2); // it exists
    }
  }

  @Test
  void aWorkbookIsWrittenWholeOrNotAtAll() throws IOException, InterruptedException {
    Path data = copy(folder.resolve("data"));
    assertThat(run("put", "--dir", data, "a", "one\r\ntwo").code()).isZero();
    Path piped = folder.resolve("piped");
    Run export =
        Run.into(
            piped.toFile(), folder, "", "export", "--dir", data.toString(), "--format=xlsx", "-");
    assertThat(export.err()).contains("1 entries, first a, have a carriage return");
    assertThat(Files.readAllBytes(piped)).startsWith('P', 'K');
    Path copy = copy(folder.resolve("copy"));
    assertThat(run("import", "--dir", copy, piped).code()).isZero();
    assertThat(content(copy)).containsExactly(entry("a", "one\r\ntwo"));

    assertThat(run("put", "--dir", data, "b", "x".repeat(32_768)).code()).isZero();
    Path out = Files.createDirectory(folder.resolve("out"));
    Run refused = run("export", "--dir", data, out.resolve("all.xlsx"));
    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.err()).contains("the value of b has 32768 characters");
    assertThat(out).isEmptyDirectory();
  }

  @Test
  void bytesThatAreNoTextTravelToo() throws IOException {
    Path data = copy(folder.resolve("data"));
    Run put = run("put", "--dir", data, "--keys", "hex", "--values", "hex", "00ff", "00ff0a221b");
    assertThat(put.code()).as(put.err()).isZero();
    assertThat(run("get", "--dir", data, "--keys", "HEX", "00FF").out())
        .isEqualTo("\\x00\\xff\\x0a\"\\x1b" + System.lineSeparator());
    Path json = folder.resolve("all.jsonl");
    assertThat(run("export", "--dir", data, json).code()).isZero();
    assertThat(Files.readString(json))
        .isEqualTo("{\"key_base64\":\"AP8=\",\"value_base64\":\"AP8KIhs=\"}\n");
    Path csv = folder.resolve("all.csv");
    Run refused = run("export", "--dir", data, csv);
    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.err()).contains("--keys base64");
    assertThat(csv).doesNotExist();
    assertThat(run("export", "--dir", data, "--keys=hex", "--values=base64", csv).code()).isZero();
    Path copy = copy(folder.resolve("copy"));
    assertThat(run("import", "--dir", copy, csv).code()).isZero();
    assertThat(content(copy)).containsExactly(new KeyValue(new byte[] {0, -1}, ANY));
  }

  @Test
  void aTerminalShowsControlCharactersAndDoesNotObeyThem() {
    Path data = copy(folder.resolve("data"));
    assertThat(run("put", "--dir", data, "\u009bk", "\u001b[31m").code()).isZero();
    assertThat(run("scan", "--dir", data).out().strip()).isEqualTo("\\u009bk\t\\u001b[31m");
    assertThat(run("scan", "--dir", data, "--json").out().strip())
        .isEqualToIgnoringCase("{\"key\":\"\\u009bk\",\"value\":\"\\u001b[31m\"}");
    Run csv = run("export", "--dir", data, folder.resolve("all.csv"));
    assertThat(csv.code()).isEqualTo(2);
    assertThat(csv.err()).contains("the key of \\u009bk has control characters");
    Run none = run("get", "--dir", data, "\u001b");
    assertThat(none.code()).isEqualTo(1);
    assertThat(none.err()).contains("there is no key \\u001b");
  }

  @Test
  void whereToWriteIsCheckedBeforeALongFileIsRead() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "neither CSV nor JSON");
    Run nowhere = run("import", "--dir", folder.resolve("none"), file);
    assertThat(nowhere.code()).isEqualTo(2);
    assertThat(nowhere.err()).contains("there is no directory");
  }

  @Test
  void aValueThatIsTooLongIsRefusedBeforeTheFirstWrite() throws Exception {
    Path data = copy(folder.resolve("data"));
    String tooLong = "x".repeat((16 << 20) + 1);
    StringBuilder lines = new StringBuilder("key,value\n");
    for (int i = 0; i < 1_000; i++) { // so many are written together
      lines.append(i).append(",1\n");
    }
    Path file = Files.writeString(folder.resolve("all.csv"), lines + "long," + tooLong + "\n");
    Run imported = run("import", "--dir", data, file);
    assertThat(imported.code()).isEqualTo(2);
    assertThat(imported.err()).startsWith("kv: ").hasLineCount(1);
    assertThat(imported.err()).contains("line 1002: the value has 16777217 bytes");
    assertThat(content(data)).isEmpty();

    Run piped =
        Run.alone(
            folder,
            "key,value\n" + "a,1\n".repeat(5_000) + "b\n",
            "import",
            "--dir",
            data.toString(),
            "-");
    assertThat(piped.code()).isEqualTo(2);
    assertThat(piped.err()).contains("standard input, line 5002: there is no value");
    assertThat(content(data)).isEmpty();
  }

  @Test
  void anEndlessCellOrTextNeedsLittleMemory() throws Exception {
    String data = copy(folder.resolve("data")).toString();
    for (String start : List.of("key,value\na,\"", "\n{\"key\":\"a\",\"value\":\"")) {
      Path file = Files.writeString(folder.resolve("endless"), start);
      String piece = "x".repeat(1 << 20);
      for (int i = 0; i < 150; i++) { // read as a whole, it would not fit the heap of the process
        Files.writeString(file, piece, StandardOpenOption.APPEND);
      }
      Run run = Run.alone(folder, "", "import", "--dir", data, file.toString());
      assertThat(run.err()).contains(", line 2: ", "a value may have 16777216 bytes");
      assertThat(run.code()).isEqualTo(2);
    }
  }

  @Test
  void theLongestValueFitsBehindAFullCommit() throws IOException {
    Path data = copy(folder.resolve("data"));
    StringBuilder lines = new StringBuilder("key,value\n");
    for (int i = 0; i < 999; i++) {
      lines.append(1_000 + i).append(',').append("v".repeat(1_045)).append('\n');
    }
    Path file = Files.writeString(folder.resolve("all.csv"), lines + "z," + "x".repeat(16 << 20));
    assertThat(run("import", "--dir", data, file).err()).contains("imported 1000 entries");
  }

  private static Run run(Object... arguments) {
    String[] texts = new String[arguments.length];
    for (int i = 0; i < texts.length; i++) {
      texts[i] = arguments[i].toString();
    }
    return Run.of(texts);
  }

  private static KeyValue entry(String key, String value) {
    return new KeyValue(key.getBytes(UTF_8), value.getBytes(UTF_8));
  }

  private static Path copy(Path data) {
    try (KvNode node = KvNode.open(data)) {
      node.kv().delete(ANY); // a write waits until the new group has its feature level
      return data;
    }
  }

  private static List<KeyValue> content(Path data) {
    try (KvNode node = KvNode.open(data)) {
      return node.store().scanAt(KeyRange.all(), 100, node.store().lastCommitTs());
    }
  }
}
