// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** How entries are laid out in a file. */
public enum FileFormat {
  JSON,
  CSV,
  TSV,
  XLSX;

  private static final Pattern JSON_NAME = Pattern.compile("(?i).*\\.(json|jsonl|ndjson)");

  /** That of a new file. */
  private static FileFormat of(String file) {
    String name = file.toLowerCase(Locale.ROOT);
    if (name.endsWith(".tsv")) {
      return TSV;
    }
    if (name.endsWith(".xlsx")) {
      return XLSX;
    }
    return name.endsWith(".csv") ? CSV : JSON;
  }

  /** The format of an export. Refuses a name that promises a workbook which no export writes. */
  public static FileFormat of(String file, @Nullable FileFormat named) {
    if (named == null && file.matches("(?i).*\\.(xls|xlsb|xlsm|ods|numbers)")) {
      throw new InvalidInputException("for a spreadsheet, end the file's name with .xlsx");
    }
    return named == null ? of(file) : named;
  }

  /** Whether a file of this name may hold CSV, because the name implies no other format. */
  public static boolean admitsCsv(String file) {
    return of(file) == CSV || (of(file) == JSON && !isJson(file));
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
