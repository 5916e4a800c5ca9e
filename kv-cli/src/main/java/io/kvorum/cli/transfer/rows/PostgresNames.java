// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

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

  private static String letters(String name) {
    return of(name).replace("_", "");
  }
}
