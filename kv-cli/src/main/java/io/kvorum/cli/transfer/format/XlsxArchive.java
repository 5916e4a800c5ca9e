// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.SheetRows.Kind;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/** The ZIP archive of a workbook: finds its sheets and what their cells refer to. One thread. */
public final class XlsxArchive implements Closeable {

  /*
   * fastexcel writes our workbooks, but its reader is not used. That holds all shared strings in
   * memory, bounds neither a text nor what an archive unpacks to, and leaves the escapes in a text.
   */

  /** Any archive may unpack to this length, and no part that is held in memory to more. */
  private static final long SMALL_BYTES = 16 << 20;

  /** By how many times its length an archive may unpack to more. An export stays below 230. */
  private static final int MAX_GROWTH = 300;

  /** The ids of the built-in formats for dates and times. */
  private static final Pattern DATE_ID = Pattern.compile("1[4-9]|2[0-27-9]|3[0-6]|4[5-7]|5[0-8]");

  /** Literal text, colours and currencies in a format. */
  private static final Pattern LITERAL = Pattern.compile("\"[^\"]*\"|\\[[^\\[\\]]*]|[\\\\_*].");

  /** A worksheet, and the name of its part. */
  record Sheet(String name, String part) {}

  private record Relation(String type, String part) {}

  private final String file;
  private final ZipFile zip;
  private final SharedStrings strings;
  private final List<Sheet> sheets = new ArrayList<>();

  /** For each style, what it makes of a number. */
  private final List<Kind> styles = new ArrayList<>();

  private boolean countsFrom1904;
  private boolean isCalculated = true;

  /** What further parts may still unpack to. */
  private long roomBytes;

  private XlsxArchive(String file, ZipFile zip, long length) throws IOException {
    this.file = file;
    this.zip = zip;
    this.roomBytes = SMALL_BYTES + MAX_GROWTH * length;
    this.strings = new SharedStrings();
  }

  /**
   * Opens a workbook.
   *
   * @param file its name, for messages
   * @throws InvalidInputException if it is no workbook, or a damaged one
   */
  public static XlsxArchive open(String file, InputStream content) throws IOException {
    Path copy = Files.createTempFile("kv-import", ""); // ZipFile opens nothing but a name
    Closeable opened = () -> Files.deleteIfExists(copy);
    try {
      long length;
      try (var out = Files.newOutputStream(copy)) {
        length = content.transferTo(out);
      }
      ZipFile zip = new ZipFile(copy.toFile(), ZipFile.OPEN_READ | ZipFile.OPEN_DELETE);
      opened = zip;
      XlsxArchive archive = new XlsxArchive(file, zip, length);
      opened = archive;
      archive.load();
      opened = () -> {};
      return archive;
    } catch (ZipException | EOFException e) {
      throw new InvalidInputException(
          file + " is damaged or is not a workbook: " + Shown.text(String.valueOf(e.getMessage())));
    } finally {
      opened.close();
    }
  }

  private void load() throws IOException {
    String workbook =
        partOfType(relations(""), "officeDocument")
            .filter(part -> part.endsWith(".xml"))
            .orElseThrow(() ->
                new InvalidInputException(
                    file
                        + " is an archive, but not an .xlsx workbook; save it as .xlsx"
                        + " or .csv"));
    Map<String, Relation> relations = relations(workbook);
    try (XmlPart xml = part(workbook, SMALL_BYTES)) {
      while (xml.next()) {
        if (xml.is("workbookPr")) {
          countsFrom1904 |= List.of("1", "true").contains(xml.attribute("date1904"));
        } else if (xml.is("calcPr")) {
          isCalculated = !List.of("1", "true").contains(xml.attribute("fullCalcOnLoad"));
        } else if (xml.is("sheet")) {
          Relation sheet = relations.get(xml.attribute("id"));
          if (sheet == null) {
            throw xml.damaged("names a sheet that is missing");
          }
          if (sheet.type().equals("worksheet")) {
            sheets.add(new Sheet(xml.attribute("name"), sheet.part()));
          }
        }
      }
    }
    Optional<String> formats = partOfType(relations, "styles");
    if (formats.isPresent()) {
      loadStyles(formats.get());
    } else {
      styles.add(Kind.WHOLE_NUMBER);
    }
    Optional<String> table = partOfType(relations, "sharedStrings");
    if (table.isPresent()) {
      try (XmlPart xml = part(table.get(), roomBytes)) {
        strings.load(xml);
      }
    }
  }

  /* By their ids. The empty name is the archive's own. */
  private Map<String, Relation> relations(String part) throws IOException {
    String folder = part.substring(0, part.lastIndexOf('/') + 1);
    String name = folder + "_rels/" + part.substring(folder.length()) + ".rels";
    Map<String, Relation> relations = new HashMap<>();
    if (zip.getEntry(name) == null) {
      return relations;
    }
    try (XmlPart xml = part(name, SMALL_BYTES)) {
      while (xml.next()) {
        if (xml.is("Relationship")) {
          String type = xml.attribute("Type");
          String target = xml.attribute("Target");
          relations.put(
              xml.attribute("Id"),
              new Relation(
                  type.substring(type.lastIndexOf('/') + 1),
                  target.startsWith("/") ? target.substring(1) : folder + target));
        }
      }
    }
    return relations;
  }

  private static Optional<String> partOfType(Map<String, Relation> relations, String type) {
    return relations.values().stream()
        .filter(relation -> relation.type().equals(type))
        .map(Relation::part)
        .findAny();
  }

  private void loadStyles(String name) throws IOException {
    Map<String, Kind> formats = new HashMap<>(Map.of("46", Kind.DURATION));
    // None, General, 0 and Text.
    List.of("", "0", "1", "49").forEach(id -> formats.put(id, Kind.WHOLE_NUMBER));
    try (XmlPart xml = part(name, SMALL_BYTES)) {
      while (xml.next()) {
        if (xml.is("numFmt")) {
          formats.put(xml.attribute("numFmtId"), kindOf(xml.attribute("formatCode")));
        } else if (xml.is("cellXfs")) {
          for (int list = xml.depth(); xml.nextChild(list); ) {
            String id = xml.attribute("numFmtId");
            styles.add(
                formats.getOrDefault(id, DATE_ID.matcher(id).matches() ? Kind.DATE : Kind.NUMBER));
          }
        }
      }
    }
  }

  private static Kind kindOf(String format) {
    if (format.matches("(?i)General|@|0")) {
      return Kind.WHOLE_NUMBER;
    } else if (format.matches("(?is).*\\[[hms]{1,2}].*")) {
      return Kind.DURATION;
    }
    return LITERAL.matcher(format).replaceAll("").matches("(?is).*[ymdhs].*")
        ? Kind.DATE
        : Kind.NUMBER;
  }

  private XmlPart part(String name, long most) throws IOException {
    ZipEntry entry = zip.getEntry(name);
    if (entry == null) {
      throw new InvalidInputException(
          file + " is a damaged workbook: " + Shown.text(name) + " is missing");
    }
    if (entry.getSize() > Math.min(most, roomBytes)) {
      throw new InvalidInputException(
          file
              + ": "
              + Shown.text(name)
              + " unpacks to "
              + entry.getSize()
              + " bytes, which exceeds the decompression limit; save the sheet as .csv");
    }
    roomBytes -= entry.getSize();
    return new XmlPart(file, zip, entry);
  }

  public String file() {
    return file;
  }

  /** The date that the number 0 stands for. */
  public LocalDate epoch() {
    return countsFrom1904 ? LocalDate.of(1904, 1, 1) : LocalDate.of(1899, 12, 30);
  }

  List<Sheet> sheets() {
    return sheets;
  }

  /** Forgets all other sheets. Spreadsheets ignore the letter case of these names. */
  void keepOnly(String name) {
    List<String> names = sheets.stream().map(Sheet::name).toList();
    sheets.removeIf(sheet -> !sheet.name().equalsIgnoreCase(name));
    if (sheets.isEmpty()) {
      throw new InvalidInputException(
          Shown.sentence(file + " has no sheet " + name + ", only " + String.join(", ", names)));
    }
  }

  public SheetRows rows(Sheet sheet) throws IOException {
    return new SheetRows(part(sheet.part(), roomBytes), strings, styles, isCalculated);
  }

  @Override
  public void close() throws IOException {
    try (zip) {
      strings.close();
    }
  }
}
