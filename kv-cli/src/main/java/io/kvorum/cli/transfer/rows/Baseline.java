// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.codec.Hashes;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Rows;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * What an export saw of a row, as hashes. An import compares the file's row and the stored row with
 * it, and so tells which side has changed. Its cell is the letter b, so that no spreadsheet takes
 * it for a number, and then the components in hex.
 *
 * @param table the CRC-32 of the table's id
 * @param key the CRC-32 of the encoded primary key
 * @param expiry the CRC-32 of the decimal milliseconds at which the row expires, or of 0
 * @param fields see {@link #digest}
 */
record Baseline(int table, int key, int expiry, long fields) {

  /** No field has such a name. */
  static final String COLUMN = "kv:base";

  static final String EXPIRY_COLUMN = "kv:expire_at";

  private static final Pattern CELL = Pattern.compile("b\\p{XDigit}{40}");
  private static final Pattern PADDED = Pattern.compile("\\.\\d*0$");
  private static final HexFormat HEX = HexFormat.of();

  static Baseline of(Rows table, Rows.Row row, long expireAt) {
    return new Baseline(crc(table.id()), crc(row.key()), crc(expireAt), digest(row));
  }

  /** Null if no export has written the cell. */
  static @Nullable Baseline parse(String cell) {
    if (!CELL.matcher(cell).matches()) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.wrap(HEX.parseHex(cell.substring(1)));
    return new Baseline(bytes.getInt(), bytes.getInt(), bytes.getInt(), bytes.getLong());
  }

  /**
   * 64 bits of the SHA-256 of a row's JSON; 1 for no row. It leaves out null fields, which a new
   * version of the record may add, and trailing zeros, which a spreadsheet drops.
   */
  static long digest(Rows.@Nullable Row row) {
    if (row == null) {
      return 1;
    }
    Map<String, Object> fields = new TreeMap<>();
    row.fields()
        .forEach((name, value) -> {
          if (value instanceof Json.Numeral number && isPadded(number.text())) {
            fields.put(name, new Json.Numeral(number.text().replaceFirst("\\.?0+$", "")));
          } else if (value != null) {
            fields.put(name, value);
          }
        });
    return ByteBuffer.wrap(Hashes.sha256().digest(Json.bytes(fields))).getLong();
  }

  private static boolean isPadded(String number) {
    return number.indexOf('.') >= 0 && PADDED.matcher(number).find();
  }

  boolean isOf(Rows rows) {
    return table == crc(rows.id());
  }

  boolean hasKey(byte[] primaryKey) {
    return key == crc(primaryKey);
  }

  boolean hasExpiry(long expireAt) {
    return expiry == crc(expireAt);
  }

  boolean hasFields(Rows.@Nullable Row row) {
    return fields == digest(row);
  }

  private static int crc(long expireAt) {
    return crc(Long.toString(LogTime.millisOf(expireAt)));
  }

  private static int crc(String text) {
    return crc(text.getBytes(UTF_8));
  }

  private static int crc(byte[] bytes) {
    CRC32 crc = new CRC32();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  String cell() {
    return "b"
        + HEX.toHexDigits(table)
        + HEX.toHexDigits(key)
        + HEX.toHexDigits(expiry)
        + HEX.toHexDigits(fields);
  }
}
