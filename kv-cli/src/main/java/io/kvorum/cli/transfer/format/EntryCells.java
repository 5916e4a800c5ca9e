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
import org.jspecify.annotations.Nullable;

/** Writes entries as CSV, TSV or a workbook. One thread. */
public final class EntryCells implements EntryOutput {

  private final CellOutput out;
  private final boolean isSheet;
  private final Field key;
  private final Field value;
  private final int columns;
  private int fragile;
  private String firstFragile = "";

  public EntryCells(
      FileFormat format, OutputStream out, ByteForm keys, ByteForm values, boolean withExpiries)
      throws IOException {
    isSheet = format == FileFormat.XLSX;
    key = new Field(true, keys);
    value = new Field(false, values);
    columns = withExpiries ? 3 : 2;
    List<String> header = List.of(key.name(), value.name(), JsonEntry.EXPIRY);
    this.out = CellOutput.of(format, out, "entries", header.subList(0, columns));
  }

  @Override
  public void add(KeyValue entry, @Nullable Instant expiry) throws IOException {
    List<String> texts =
        List.of(cell(key, entry), cell(value, entry), Objects.toString(expiry, ""));
    if (isSheet && texts.stream().anyMatch(XlsxText::isFragile) && fragile++ == 0) {
      firstFragile = Shown.bytes(entry.key());
    }
    out.row(texts.subList(0, columns), () -> Shown.bytes(entry.key()));
  }

  private String cell(Field field, KeyValue entry) {
    String text = field.form().write(field.isKey() ? entry.key() : entry.value());
    if (text == null || (!isSheet && text.chars().anyMatch(EntryCells::isControl))) {
      String what = field.isKey() ? "key" : "value";
      throw new InvalidInputException(
          ("cannot export the entry: the " + what + " of " + Shown.bytes(entry.key()))
              + (text == null ? " is not text" : " has control characters")
              + ("; add --" + what + "s base64, or export JSON lines, which can hold any bytes"));
    }
    return text;
  }

  /* CSV has no way to write them that a terminal or a spreadsheet does not obey or drop. */
  private static boolean isControl(int each) {
    return Character.isISOControl(each) && each != '\t' && each != '\r' && each != '\n';
  }

  @Override
  public void finish() throws IOException {
    out.finish();
  }

  @Override
  public List<String> warnings() {
    return fragile == 0
        ? List.of()
        : List.of(
            (fragile + " entries, first " + firstFragile)
                + ", have a carriage return or text like _x0041_, which a spreadsheet may change"
                + " when it saves; --values base64 and --keys base64 keep them");
  }
}
