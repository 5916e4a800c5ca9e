// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.text.InputText;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Origin;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Spells the values of a database as the table's fields expect them. The table then checks the
 * types. A value that cannot be meant causes an {@link IllegalArgumentException} with the reason.
 * One thread.
 */
record DatabaseValues(Origin from, TimeText times, Notices notices) {

  /** An offset of whole hours lacks its minutes. */
  private static final Pattern SHORT_OFFSET = Pattern.compile("[-+]\\d\\d$");

  private static final Pattern SQLITE_BLOB = Pattern.compile("X'(.*)'");
  private static final Pattern UUID_IN_HEX =
      Pattern.compile(
          "(?:0x|\\\\x|X')?(\\p{XDigit}{8})"
              + "(\\p{XDigit}{4})".repeat(3)
              + "(\\p{XDigit}{12})'?");

  /**
   * @param value the text of a cell, or a tree of JSON
   */
  @Nullable Object read(Place place, Column column, @Nullable Object value) {
    if (from == Origin.SQLITE && column.isBytes() && "".equals(value)) {
      notices.add(place, "stored empty bytes; hex() writes null alike, but quote() does not");
    } else if (from == Origin.MYSQL && column.isBytes() && "0x".equals(value)) {
      notices.add(
          place, "stored empty bytes; --binary-as-hex writes null alike, but hex() does not");
    }
    Description.Field field = column.field();
    Object read = read(field.type(), value);
    if (!column.elementType().equals("enum")) {
      return read;
    } else if (!column.isCollection()) {
      return constants(field.constants(), read);
    }
    return constants(field.elementConstants(), read instanceof String text ? json(text) : read);
  }

  private static @Nullable Object constants(List<String> constants, @Nullable Object value) {
    if (value instanceof List<?> list) {
      List<@Nullable Object> elements = new ArrayList<>(list.size());
      list.forEach(element -> elements.add(constants(constants, element)));
      return elements;
    }
    return value instanceof String text ? CellValues.constant(constants, text) : value;
  }

  private static Object json(String text) {
    try {
      return Json.parse(text) instanceof List<?> list ? list : text;
    } catch (IllegalArgumentException malformed) {
      return text; // the table refuses it
    }
  }

  private @Nullable Object read(String type, @Nullable Object value) {
    if (value == null || type.equals("String")) {
      return value;
    } else if (type.startsWith("List<") || type.startsWith("Set<")) {
      return elements(type.substring(type.indexOf('<') + 1, type.length() - 1), value);
    } else if (value instanceof Json.Numeral number) {
      return scalar(type, from == Origin.SQLITE ? real(type, number.text()) : number.text());
    }
    return value instanceof String text ? scalar(type, text) : value;
  }

  /* Any other text is JSON, which the table reads. */
  private Object elements(String type, Object value) {
    Object array =
        from == Origin.POSTGRES && value instanceof String text ? PostgresArray.parse(text) : value;
    if (!(array instanceof List<?> given)) {
      return value;
    }
    List<@Nullable Object> elements = new ArrayList<>(given.size());
    given.forEach(element -> elements.add(read(type, element)));
    return elements;
  }

  /* SQLite has only doubles for fractions, and its JSON has 19.99 as 19.989999999999998436. */
  private static String real(String type, String number) {
    if (number.indexOf('.') < 0 && number.indexOf('e') < 0) {
      return number;
    }
    double real = Double.parseDouble(number);
    if (Double.isInfinite(real)) {
      return Double.toString(real);
    }
    return type.equals("BigDecimal") ? BigDecimal.valueOf(real).toString() : number;
  }

  private @Nullable String scalar(String type, String text) {
    return switch (type) {
      case "byte", "Byte", "short", "Short", "int", "Integer", "long", "Long", "BigInteger" ->
          NumberText.whole(text);
      case "float", "Float", "double", "Double" -> text.endsWith("Inf") ? text + "inity" : text;
      case "boolean", "Boolean" ->
          switch (text) {
            case "t", "1", "0x01", "\1" -> "true";
            case "f", "0", "0x00", "\0" -> "false";
            default -> text;
          };
      case "byte[]" -> bytes(text);
      case "UUID" -> uuid(text);
      case "Duration" -> IntervalText.asDuration(text);
      case "Period" -> IntervalText.asPeriod(text);
      case "OffsetTime" -> SHORT_OFFSET.matcher(text).replaceFirst("$0:00");
      default -> TimeText.TYPES.contains(type) ? times.readSql(text, type) : text;
    };
  }

  /* A column of 16 bytes is exported as any other bytes. */
  private @Nullable String uuid(String text) {
    Matcher hex = UUID_IN_HEX.matcher(text);
    if (hex.matches()) {
      return hex.replaceFirst("$1-$2-$3-$4-$5");
    } else if (InputText.isUndecoded(text)) {
      throw notHex();
    }
    return from == Origin.SQLITE && text.equals("NULL") ? null : text;
  }

  private @Nullable String bytes(String text) {
    String digits = text;
    if (from == Origin.SQLITE) {
      if (text.equals("NULL")) { // of quote()
        return null;
      }
      Matcher blob = SQLITE_BLOB.matcher(text);
      digits = blob.matches() ? blob.group(1) : text;
    } else if (text.startsWith(from == Origin.POSTGRES ? "\\x" : "0x")) {
      digits = text.substring(2);
    } else if (from == Origin.POSTGRES) {
      throw notHex();
    }
    try {
      return Base64.getEncoder().encodeToString(HexFormat.of().parseHex(digits));
    } catch (IllegalArgumentException otherText) {
      throw notHex();
    }
  }

  private IllegalArgumentException notHex() {
    return new IllegalArgumentException(
        "is not bytes in hex; export the column "
            + switch (from) {
              case POSTGRES -> "as bytea, with bytea_output = hex";
              case MYSQL -> "with hex()";
              case SQLITE -> "with quote()";
              default -> "in hex";
            });
  }
}
