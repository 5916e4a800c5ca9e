// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.nio.charset.Charset;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how the file of an import is read. */
public final class SourceOptions {

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "json, csv, tsv or xlsx; detected from the content by default")
  @Nullable FileFormat format;

  @Option(
      names = "--charset",
      paramLabel = "NAME",
      description = "the encoding of a file without a byte-order mark (default: UTF-8)")
  @Nullable Charset charset;

  @Option(
      names = "--from",
      paramLabel = "PROGRAM",
      description =
          "postgres, mysql, sqlite, spreadsheet, kvorum or other (such as H2, R or Python): read"
              + " nulls, quotes and escapes as it writes them")
  @Nullable Origin from;

  @Option(
      names = "--null",
      paramLabel = "WORD",
      description =
          "the cell without quotes that means null, such as NULL or NA; '' if no word does")
  @Nullable String nullWord;

  @Option(names = "--sheet", paramLabel = "NAME", description = "the sheet of a workbook to read")
  @Nullable String sheet;

  /** Opens a file, or standard input for {@code -}. */
  public Source open(String file) {
    return Source.open(file.equals("-") ? null : Path.of(file), this);
  }
}
