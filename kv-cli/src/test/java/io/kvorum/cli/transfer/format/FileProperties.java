// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Progress;
import io.kvorum.fsm.interpret.LogTime;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.jspecify.annotations.Nullable;

/** The readers of files against the writers, against Commons CSV, and against any text. */
class FileProperties {

  private static final List<String> CELLS =
      List.of(
          "\"",
          "'",
          ",",
          ";",
          "\t",
          " ",
          "\n",
          "\r",
          "\r\n",
          "-",
          "=",
          "a",
          "z",
          "\\",
          "\ud83d\ude00");
  private static final List<String> NAMES =
      List.of("key", "value", "key_hex", "Value", "expire_at");
  private static final List<String> JSON =
      List.of(
          "{",
          "}",
          "[",
          "]",
          ",",
          ":",
          "\n",
          "1",
          "null",
          "\"a\"",
          "\"key\":",
          "\"value\":",
          "\"kvs\":",
          "\"header\":",
          "\"expire_at\":",
          "{\"key\":\"YQ==\",\"value\":\"\"}");

  private static String text(List<String> pieces, int most, Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(most + 1); i > 0; i--) {
      text.append(pieces.get(random.nextInt(pieces.size())));
    }
    return text.toString();
  }

  @Property
  void rowsAreThoseOfCommonsCsv(@ForAll long seed, @ForAll boolean tabs) throws IOException {
    String text = text(CELLS, 20, new Random(seed));
    char separator = tabs ? '\t' : ',';
    assertThat(own(text, separator)).as(text).isEqualTo(foreign(text, separator));
  }

  /* Null if it is refused. */
  private static @Nullable List<List<String>> own(String text, char separator) throws IOException {
    CsvRows rows =
        new CsvRows(
            new StringReader(text), separator, new Place("f", 1), new CsvRows.Limit(1_000, ""));
    List<List<String>> all = new ArrayList<>();
    try {
      for (CsvRows.Row row = rows.next(); row != null; row = rows.next()) {
        all.add(row.cells().stream().map(CsvRows.Cell::text).toList());
      }
    } catch (InvalidInputException e) {
      return null;
    }
    return filled(all);
  }

  private static @Nullable List<List<String>> foreign(String text, char separator)
      throws IOException {
    CSVFormat format =
        CSVFormat.DEFAULT
            .builder()
            .setDelimiter(separator)
            .setIgnoreSurroundingSpaces(separator != '\t')
            .get();
    try (CSVParser parser = CSVParser.parse(text, format)) {
      return filled(parser.stream().map(CSVRecord::toList).toList());
    } catch (UncheckedIOException e) {
      return null;
    }
  }

  private static List<List<String>> filled(List<List<String>> rows) {
    return rows.stream().filter(row -> !row.stream().allMatch(String::isEmpty)).toList();
  }

  @Property(tries = 300)
  void anExportComesBack(
      @ForAll long seed, @ForAll FileFormat format, @ForAll ByteForm form, @ForAll boolean expiries)
      throws IOException {
    Random random = new Random(seed);
    Map<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
    for (int i = 0; i < 8; i++) {
      entries.put(bytes(random), random.nextInt(5) == 0 ? new byte[0] : bytes(random));
    }
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    EntryOutput out =
        format == FileFormat.JSON
            ? new JsonLines.Output(Target.text(file), form, form)
            : new EntryCells(format, file, form, form, expiries);
    List<Mutation.Put> expected = new ArrayList<>();
    for (Map.Entry<byte[], byte[]> entry : entries.entrySet()) {
      long millis = expiries && random.nextBoolean() ? 1 + (random.nextLong() >>> 18) : 0;
      out.add(
          new KeyValue(entry.getKey(), entry.getValue()),
          millis == 0 ? null : Instant.ofEpochMilli(millis));
      expected.add(new Mutation.Put(entry.getKey(), entry.getValue(), LogTime.ofMillis(millis)));
    }
    out.finish();
    assertThat(format == FileFormat.XLSX ? read(file) : read(file.toString(UTF_8), format))
        .as(file.toString(UTF_8))
        .isEqualTo(expected);
  }

  @Property
  void theEscapesOfAWorkbookAreUndone(@ForAll long seed) {
    List<String> pieces = List.of("_", "x", "_x0041", "_x005F", "_x000D_", "\r", "\0", "$", "\\");
    String text = text(pieces, 6, new Random(seed));
    assertThat(XlsxText.unescaped(XlsxText.escaped(text))).isEqualTo(text);
  }

  private static List<Mutation.Put> read(ByteArrayOutputStream workbook) throws IOException {
    List<Mutation.Put> read = new ArrayList<>();
    Reading reading = new Reading("f", 1_000, new Notices(), (entry, place) -> read.add(entry));
    try (XlsxArchive archive =
            XlsxArchive.open("f", new ByteArrayInputStream(workbook.toByteArray()));
        Progress progress = new Progress("reading", "rows", -1)) {
      XlsxFile.read(archive, reading, progress);
    }
    return read;
  }

  private static byte[] bytes(Random random) {
    String text = random.nextBoolean() ? text(NAMES, 1, random) : text(CELLS, 4, random);
    return (text.isEmpty() ? "k" : text).getBytes(UTF_8);
  }

  @Property
  void anyJsonIsReadOrRefusedByItsLine(@ForAll long seed) throws IOException {
    String text = "{" + text(JSON, 8, new Random(seed));
    try {
      assertThat(read(text, FileFormat.JSON)).allMatch(entry -> entry.key().length > 0);
    } catch (InvalidInputException e) {
      assertThat(e).as(text).hasMessageMatching("(?s)f, line [1-9]: .+");
    }
  }

  private static List<Mutation.Put> read(String text, FileFormat format) throws IOException {
    List<Mutation.Put> read = new ArrayList<>();
    Reading reading = new Reading("f", 1_000, new Notices(), (entry, place) -> read.add(entry));
    if (format == FileFormat.JSON) {
      JsonLines.read(reader(text), JsonLines.shape(reader(text), reading), reading);
    } else {
      Path file = Files.writeString(Files.createTempFile("export", ""), text);
      try (Source source = new SourceOptions().open(file.toString())) {
        source.read("reading", reading);
      } finally {
        Files.delete(file);
      }
    }
    return read;
  }

  private static BufferedReader reader(String text) {
    return new BufferedReader(new StringReader(text));
  }
}
