// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.util.Locale;

/** The program that has written a file, and by whose rules an import reads it. */
public enum Origin {
  POSTGRES,
  MYSQL,
  SQLITE,
  /** Any other program that writes each text as it is, such as H2, R or Python. */
  OTHER,
  /** Or a person. */
  SPREADSHEET,
  /** An export that lacks the mark in its header. */
  KVORUM;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
