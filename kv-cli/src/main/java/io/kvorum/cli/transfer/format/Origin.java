// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.util.Locale;

/** The program that has written a file, and by whose rules an import reads it. */
public enum Origin {
  POSTGRES,
  MYSQL,
  SQLITE,
  /** Or a person, or an export of ours. */
  SPREADSHEET;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
