// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyValue;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Workbooks as an export writes them, as a spreadsheet saves them, and damaged ones. */
@Tag("locales")
class XlsxTest {

  /** Also the values of libreoffice.xlsx: an export of them that LibreOffice Calc 7.4 has saved. */
  private static final List<String> VALUES =
      List.of(
          "007",
          "4.50",
          "1e5",
          "TRUE",
          "12345678901234567890",
          "=1+1",
          "'=1+1",
          "  both  ",
          "a\n=1+1\n",
          "a\tb",
          "",
          "_x0041_",
          "\u001b[0m",
          "<&>\"",
          "\u00fc\ud83d\ude00",
          "2030-01-31");

  private static final String HEADER = row("key", "value");

  @TempDir Path folder;
  private List<String> said = List.of();

  @Test
  void valuesComeBackFromAnExportAndFromLibreOffice() throws IOException {
    assertThat(read(export(VALUES))).isEqualTo(entries(VALUES));
    assertThat(said).isEmpty();
    assertThat(read(saved())).isEqualTo(entries(VALUES));
    assertThat(said).isEmpty();
  }

  @Test
  void cellsAndColumnsHaveTheFormatText() throws IOException {
    Path file = Files.write(folder.resolve("a.xlsx"), export(List.of(" 007")));
    try (ZipFile zip = new ZipFile(file.toFile())) {
      assertThat(part(zip, "xl/styles.xml"))
          .containsPattern(
              "<numFmt numFmtId=\"(\\d+)\" formatCode=\"@\"/>.*<cellXfs[^>]*><xf .*?<xf numFmtId=\"\\1\"");
      assertThat(part(zip, "xl/worksheets/sheet1.xml"))
          .containsPattern("<col min=\"2\"[^>]* style=\"1\"")
          .contains("<c r=\"B2\" s=\"1\" t=\"inlineStr\"><is><r><t xml:space=\"preserve\"> 007<");
    }
  }

  @Test
  void anExportRefusesWhatNoSheetHoldsAndNamesWhatASpreadsheetChanges() throws IOException {
    EntryOutput out =
        new EntryCells(
            FileFormat.XLSX, OutputStream.nullOutputStream(), ByteForm.TEXT, ByteForm.TEXT, false);
    assertThatThrownBy(() -> out.add(entry("a", "\ud83d\ude00".repeat(16_384)), null))
        .isInstanceOf(InvalidInputException.class)
        .hasMessage(
            "the value of a has 32768 characters, but a cell holds at most 32767; export JSON lines");
    assertThatThrownBy(() -> out.add(new KeyValue(new byte[] {'a'}, new byte[] {-1}), null))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("is not text; add --values base64");
    out.add(entry("a", "one\ntwo"), null);
    assertThat(out.warnings()).isEmpty();
    out.add(entry("b", "one\r\ntwo"), null);
    out.add(entry("c", "_x0041_x0042_"), null);
    assertThat(out.warnings()).singleElement().asString().startsWith("2 entries, first b, have");
  }

  @Test
  @Tag("slow")
  void anExportEndsAtTheLastRowOfASheet() throws IOException {
    CellOutput out =
        CellOutput.of(FileFormat.XLSX, OutputStream.nullOutputStream(), "s", List.of("a"));
    for (int row = 0; row < 1_048_575; row++) {
      out.row(List.of(""), () -> "");
    }
    assertThatThrownBy(() -> out.row(List.of(""), () -> ""))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("a sheet holds only 1048575 rows");
  }

  @Test
  @Tag("slow")
  void anExportThatShrinksAsFarAsAnyIsNoBomb() throws IOException {
    List<String> values = Collections.nCopies(1_200, "x".repeat(32_767));
    assertThat(read(export(values))).isEqualTo(entries(values));
  }

  @Test
  void theContentTellsTheFormatAndNotTheName() throws IOException {
    byte[] json = "{\"key\":\"a\",\"value\":\"1\"}\n".getBytes(UTF_8);
    assertThat(read(json)).containsExactly("a=1");
    assertThatThrownBy(() -> read(json, FileFormat.XLSX))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("is not a workbook");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          <c><v>8080</v></c>                                                    | 8080
          <c s="2" t="n"><v>-123456789012345</v></c>                            | -123456789012345
          <c><v>42.0</v></c>                                                    | 42
          <c t="str"><v>a_x0021_</v></c>                                        | a!
          <c t="s"><v>1</v></c>                                                 | bold text
          <c t="inlineStr"><is><t><![CDATA[<a>]]>&amp;</t></is></c>             | <a>&
          <c s="1"/>                                                            | ''
          <c r="D2"><f>1+1</f><v>2</v></c>                                      | ''
          """)
  void aCellWhoseTextIsCertainIsTaken(String cell, String value) throws IOException {
    assertThat(read(workbook(HEADER + "<row>" + text("a") + cell + "</row>")))
        .containsExactly("a=" + value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          value     | <c><v>4.5</v></c>                  | a number or a date
          value     | <c><v>1234567890123450</v></c>     | a number or a date
          value     | <c><v>1E+021</v></c>               | a number or a date
          value     | <c s="1"><v>47514</v></c>          | a number or a date
          value     | <c s="3"><v>7</v></c>              | a number or a date
          value     | <c t="d"><v>2030-01-31</v></c>     | a number or a date
          value     | <c t="b"><v>1</v></c>              | a truth value
          value     | <c t="e"><v>#N/A</v></c>           | an error
          value     | <c><f>A1</f><v/></c>               | a formula without a stored result
          value     | <c><f t="shared" si="0"/></c>      | a formula without a stored result
          value_hex | <c><v>12</v></c>                   | a number
          """)
  void aCellWhoseTextIsInDoubtIsRefused(String column, String cell, String what)
      throws IOException {
    refused(
        workbook(row("key", column) + "<row r=\"7\">" + text("a") + cell + "</row>"),
        "line 7: the cell B7 holds " + what + ", not text");
  }

  @Test
  void aSheetIsCheckedAndReportedAsCsvIs() throws IOException {
    String rows =
        row("My list")
            + row("", "Value", "Key", "owner")
            + row("", "1", "a", "me", "", "far")
            + "<row/><row hidden=\"1\"><c/><c><v>2</v></c>"
            + text("a")
            + "</row>"
            + row("", "3", "kvorum.lock/a");
    assertThat(read(workbook(row("Notes"), rows, ""))).containsExactly("a=1", "a=2");
    assertThat(said)
        .containsExactly(
            "f: only keys and values are read, not the sheet s0, owner, column 6",
            "f, line 1: skipped, because the header comes later",
            "f, line 5: took the digits of a number; only a cell of the format Text keeps 007 or +1",
            "f, line 5: hidden in the sheet, and imported all the same",
            "f, line 6: left out, because keys below kvorum.lock/ are locks");

    refused(workbook(HEADER + row("", "1")), "line 2: the key is empty");
    refused(workbook(HEADER + row("a", "x".repeat(40_001))), "line 2: the value has 40001 bytes");
    refused(workbook(HEADER + row("a", "_xD800_")), "line 2: the value cannot be used");
    refused(workbook(row("a", "1")), "no line names the columns");
    refused(
        workbook(HEADER, row("Notes"), HEADER),
        "the sheets s0 and s2 both have the columns key and value; add --sheet");
  }

  @Test
  void mergedCellsAreRefusedWhereTheyHideAValue() throws IOException {
    String rows = row("Title") + HEADER + row("a", "1") + row("b");
    for (String harmless : List.of("A1:B1", "B3:C3", "C3:C4")) {
      assertThat(read(workbook(rows + merged(harmless)))).containsExactly("a=1", "b=");
    }
    refused(workbook(rows + merged("B3:B4")), "line 3: cells of the column B are merged");
    refused(workbook(rows + merged("A4:B4")), "line 4: cells of the column B are merged");
  }

  @Test
  void anotherKindOfFileIsRefusedByItsKind() throws IOException {
    refused(HexFormat.of().parseHex("d0cf11e0a1b11ae1"), "has a password or the older .xls");
    refused(zip(Map.of("content.xml", "<a/>")), "is an archive, but not an .xlsx workbook");
  }

  @Test
  void aDamagedWorkbookIsRefusedOrReadRight() throws IOException {
    byte[] whole = saved();
    refused(Arrays.copyOf(whole, whole.length - 1), "is damaged or is not a workbook");
    int refusals = 0;
    for (int at = 0; at < whole.length; at += 13) {
      byte[] damaged = whole.clone();
      damaged[at] ^= (byte) (1 << (at % 8));
      try {
        assertThat(read(damaged)).as("byte %d", at).isEqualTo(entries(VALUES));
      } catch (InvalidInputException e) {
        refusals++;
      }
    }
    assertThat(refusals).isPositive();
  }

  @Test
  void malformedSheetsAreRefused() throws IOException {
    refused(workbook(HEADER + "<row>"), "xl/s0.xml is not an XML document");
    refused(workbook(HEADER + "<row r=\"1\"/>"), "has rows out of order");
    refused(workbook("<row><c r=\"B1\"/><c r=\"A1\"/></row>"), "has cells out of order in row 1");
    refused(workbook("<row><c r=\"1A\"/></row>"), "has an invalid cell address");
    refused(workbook("<row><c t=\"s\"><v>2</v></c></row>"), "refers to a missing shared string");
    refused(workbook("<row><c t=\"s\"><v>-1</v></c></row>"), "has a negative index");
    refused(
        zip(Map.of("_rels/.rels", "<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>")), "document type");
  }

  @Test
  void whatWouldFillMemoryOrDiskIsRefused() throws IOException {
    String half = "x".repeat(XmlPart.MAX_CHARS / 2 + 1);
    refused(workbook(row(half + half)), "has a text of more than");
    refused(workbook(row(half, half)), "characters in row 1");
    refused(workbook("<!--" + half + half + "-->"), "has a tag of more than");
    refused(workbook("<a>".repeat(200)), "is nested too deeply");

    byte[] bomb = workbook(" ".repeat(30 << 20));
    refused(bomb, "which exceeds the decompression limit");
    // The sheet is the last entry of the archive's directory, and now claims to be short.
    int length = bomb.length - 22 - "xl/s0.xml".length() - 46 + 24;
    ByteBuffer.wrap(bomb).order(ByteOrder.LITTLE_ENDIAN).putInt(length, 1_000);
    refused(bomb, "xl/s0.xml does not match its length or checksum");
  }

  private void refused(byte[] file, String why) {
    assertThatThrownBy(() -> read(file))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining(why);
  }

  private List<String> read(byte[] content) throws IOException {
    return read(content, null);
  }

  private List<String> read(byte[] content, @Nullable FileFormat format) throws IOException {
    List<String> entries = new ArrayList<>();
    Notices notices = new Notices();
    SourceOptions options = new SourceOptions();
    options.format = format;
    try (Source source = Source.open(Files.write(folder.resolve("a.xlsx"), content), options)) {
      source.read(
          "reading",
          40_000,
          notices,
          (put, place) ->
              entries.add(new String(put.key(), UTF_8) + '=' + new String(put.value(), UTF_8)));
    }
    said = notices.sentences("f", "keys and values");
    return entries;
  }

  private static byte[] saved() throws IOException {
    try (InputStream in = XlsxTest.class.getResourceAsStream("libreoffice.xlsx")) {
      return Objects.requireNonNull(in).readAllBytes();
    }
  }

  private static byte[] export(List<String> values) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    EntryOutput out = new EntryCells(FileFormat.XLSX, file, ByteForm.TEXT, ByteForm.TEXT, false);
    for (int i = 0; i < values.size(); i++) {
      out.add(entry(key(i), values.get(i)), null);
    }
    out.finish();
    return file.toByteArray();
  }

  private static List<String> entries(List<String> values) {
    return IntStream.range(0, values.size()).mapToObj(i -> key(i) + '=' + values.get(i)).toList();
  }

  private static String key(int index) {
    return "0" + (10 + index);
  }

  private static KeyValue entry(String key, String value) {
    return new KeyValue(key.getBytes(UTF_8), value.getBytes(UTF_8));
  }

  private static String part(ZipFile zip, String name) throws IOException {
    return new String(zip.getInputStream(zip.getEntry(name)).readAllBytes(), UTF_8);
  }

  private static String text(String text) {
    return "<c t=\"inlineStr\"><is><t>" + text + "</t></is></c>";
  }

  private static String row(String... texts) {
    return "<row>" + String.join("", Arrays.stream(texts).map(XlsxTest::text).toList()) + "</row>";
  }

  private static String merged(String range) {
    return "<mergeCells><mergeCell ref=\"" + range + "\"/></mergeCells>";
  }

  /* Its styles are General, a date, General as LibreOffice saves it, and three digits. */
  private static byte[] workbook(String... sheets) throws IOException {
    StringBuilder names = new StringBuilder();
    StringBuilder relations = new StringBuilder();
    Map<String, String> parts = new LinkedHashMap<>();
    for (int i = 0; i < sheets.length; i++) {
      names.append("<sheet name='s" + i + "' r:id='s" + i + "'/>");
      relations.append(relation("s" + i, "worksheet", "/xl/s" + i + ".xml"));
    }
    relations.append(relation("a", "styles", "styles.xml"));
    relations.append(relation("b", "sharedStrings", "strings.xml"));
    parts.put("_rels/.rels", "<all>" + relation("a", "officeDocument", "xl/book.xml") + "</all>");
    parts.put("xl/_rels/book.xml.rels", "<all>" + relations + "</all>");
    parts.put("xl/book.xml", "<workbook xmlns:r='r'>" + names + "</workbook>");
    parts.put(
        "xl/styles.xml",
        """
        <styleSheet>
          <numFmt numFmtId="164" formatCode="General"/><numFmt numFmtId="165" formatCode="000"/>
          <cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
          <cellXfs><xf/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="165"/></cellXfs>
        </styleSheet>
        """);
    parts.put(
        "xl/strings.xml",
        """
        <sst>
          <si><t>other</t></si>
          <si><r><rPr><b/></rPr><t>bold </t></r> <r><t>text</t></r><rPh><t>hint</t></rPh></si>
        </sst>
        """);
    for (int i = 0; i < sheets.length; i++) {
      parts.put("xl/s" + i + ".xml", "<worksheet>" + sheets[i] + "</worksheet>");
    }
    return zip(parts);
  }

  private static String relation(String id, String type, String target) {
    return "<Relationship Id='" + id + "' Type='a/" + type + "' Target='" + target + "'/>";
  }

  private static byte[] zip(Map<String, String> parts) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(file)) {
      for (Map.Entry<String, String> part : parts.entrySet()) {
        zip.putNextEntry(new ZipEntry(part.getKey()));
        zip.write(part.getValue().getBytes(UTF_8));
      }
    }
    return file.toByteArray();
  }
}
