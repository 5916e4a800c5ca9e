// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.api.KeyValue;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.cli.text.Field;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.cli.text.Shown;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;

/** Writes entries as a workbook. One thread. */
public final class XlsxOutput implements EntryOutput {

  private final SheetWriter sheet;
  private final Field key;
  private final Field value;
  private final int mostRows;
  private int fragile;
  private String firstFragile = "";

  public XlsxOutput(OutputStream out, ByteForm keys, ByteForm values, boolean withExpiries)
      throws IOException {
    this(out, keys, values, withExpiries, Worksheet.MAX_ROWS);
  }

  public XlsxOutput(
      OutputStream out, ByteForm keys, ByteForm values, boolean withExpiries, int mostRows)
      throws IOException {
    this.key = new Field(true, keys);
    this.value = new Field(false, values);
    this.mostRows = mostRows;
    this.sheet =
        new SheetWriter(
            out,
            "entries",
            List.of(key.name(), value.name(), JsonEntry.EXPIRY).subList(0, withExpiries ? 3 : 2));
  }

  @Override
  public void add(KeyValue entry, @Nullable Instant expiry) throws IOException {
    if (sheet.rows() == mostRows) {
      throw new InvalidInputException(
          "too many entries to export: a sheet holds "
              + (mostRows - 1)
              + " entries at most; export them in parts with --prefix, or as JSON"
              + " lines");
    }
    List<String> texts =
        List.of(cell(key, entry), cell(value, entry), Objects.toString(expiry, ""));
    if (texts.stream().anyMatch(XlsxText::isFragile) && fragile++ == 0) {
      firstFragile = Shown.bytes(entry.key());
    }
    sheet.row(texts);
  }

  private static String cell(Field field, KeyValue entry) {
    String text = CsvFile.Output.text(field, entry, control -> false);
    if (text.length() > SheetWriter.MAX_CELL_CHARS) {
      throw new InvalidInputException(
          "the "
              + field.name()
              + " of "
              + Shown.bytes(entry.key())
              + " has "
              + text.length()
              + " characters, but a cell holds at most "
              + SheetWriter.MAX_CELL_CHARS
              + "; export JSON lines");
    }
    return text;
  }

  @Override
  public void finish() throws IOException {
    sheet.finish();
  }

  @Override
  public List<String> warnings() {
    return fragile == 0
        ? List.of()
        : List.of(
            fragile
                + " entries, first "
                + firstFragile
                + ", have a carriage return or text like _x0041_, which a spreadsheet may change"
                + " when it saves; --values base64 and --keys base64 keep them");
  }
}
