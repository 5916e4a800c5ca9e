// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.util.Locale;

/** A program whose exports an import can read by that program's own rules. */
enum Database {
  POSTGRES,
  MYSQL,
  SQLITE;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
