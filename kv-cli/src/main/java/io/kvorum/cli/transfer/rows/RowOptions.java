// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.time.ZoneId;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that settle what a file of rows leaves open. */
final class RowOptions {

  @Option(
      names = "--decimal",
      paramLabel = "MARK",
      description = "point or comma, for numbers such as 1,234")
  NumberText.@Nullable Mark decimal;

  @Option(
      names = "--date-order",
      paramLabel = "ORDER",
      description = "dmy or mdy, for dates such as 01/02/2030")
  TimeText.@Nullable Order dateOrder;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description = "the zone of times that have none, such as UTC or Europe/Oslo")
  @Nullable ZoneId zone;

  @Option(names = "--ignore-unknown", description = "skip columns that are not fields of the table")
  boolean ignoresUnknown;

  @Option(
      names = "--overwrite",
      description = "write an edited row even if the stored one has changed since the export")
  boolean overwrites;

  @Option(
      names = "--ignore-base",
      description = "write all rows of an export, edited or not, as in a restore")
  boolean ignoresBase;
}
