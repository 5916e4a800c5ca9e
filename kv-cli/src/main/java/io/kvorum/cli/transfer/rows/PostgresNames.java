// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KvException;
import io.kvorum.cli.text.Shown;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Spells names by the habits of PostgreSQL: {@code actor_id} for {@code actorId}. */
final class PostgresNames {

  /** Between words, as in {@code actor|Id}, {@code sha256|Sum} and {@code html|URL|Path}. */
  private static final Pattern GAP =
      Pattern.compile("(?<=[\\p{Ll}\\d])(?=\\p{Lu})|(?<=\\p{Lu})(?=\\p{Lu}\\p{Ll}{2})|[.-]");

  /** Every table has these columns, and quotes do not free their names. */
  private static final Set<String> SYSTEM_COLUMNS =
      Set.of("tableoid", "xmin", "cmin", "xmax", "cmax", "ctid");

  private static final int MAX_BYTES = 63;

  private PostgresNames() {}

  static String of(String name) {
    String words = GAP.matcher(name).replaceAll("_").toLowerCase(Locale.ROOT);
    return SYSTEM_COLUMNS.contains(words) ? words + "_" : words;
  }

  /** Names that differ only in letter case or between their words keep their own spelling. */
  static List<String> of(List<String> names) {
    List<String> all = names.stream().map(PostgresNames::letters).toList();
    return names.stream()
        .map(name -> Collections.frequency(all, letters(name)) == 1 ? of(name) : name)
        .toList();
  }

  /** The part of a name that PostgreSQL keeps. */
  static String cut(String name) {
    CharBuffer chars = CharBuffer.wrap(name);
    var _ = UTF_8.newEncoder().encode(chars, ByteBuffer.allocate(MAX_BYTES), true);
    return chars.flip().toString();
  }

  /**
   * Cuts names, and refuses two that are then the same.
   *
   * @param owners what each name stands for, for a message
   */
  static List<String> cut(String kind, List<?> owners, List<String> names) {
    List<String> all = names.stream().map(PostgresNames::cut).toList();
    for (int i = 0; i < all.size(); i++) {
      String name = all.get(i);
      int first = all.indexOf(name);
      if (name.indexOf('\0') >= 0) { // psql would end the line there, and miss the closing quote
        throw new KvException(
            Shown.sentence("the " + kind + " have the invalid name " + name), null);
      } else if (first < i) {
        throw new KvException(
            Shown.sentence(
                ("two " + kind + ", " + owners.get(first) + " and " + owners.get(i) + ", would be ")
                    + (name + " in PostgreSQL, whose names end after " + MAX_BYTES + " bytes;")
                    + " rename one"),
            null);
      }
    }
    return all;
  }

  static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  private static String letters(String name) {
    return of(name).replace("_", "");
  }
}
