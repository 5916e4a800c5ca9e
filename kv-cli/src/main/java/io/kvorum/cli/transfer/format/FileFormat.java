// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.util.Locale;
import java.util.regex.Pattern;

/** How entries are laid out in a file. */
public enum FileFormat {
  JSON,
  CSV,
  TSV,
  XLSX;

  private static final Pattern JSON_NAME = Pattern.compile("(?i).*\\.(json|jsonl|ndjson)");

  /** That of a new file. */
  public static FileFormat of(String file) {
    String name = file.toLowerCase(Locale.ROOT);
    if (name.endsWith(".tsv")) {
      return TSV;
    }
    if (name.endsWith(".xlsx")) {
      return XLSX;
    }
    return name.endsWith(".csv") ? CSV : JSON;
  }

  /** Whether the name of a file says that it holds JSON. */
  static boolean isJson(String file) {
    return JSON_NAME.matcher(file).matches();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
