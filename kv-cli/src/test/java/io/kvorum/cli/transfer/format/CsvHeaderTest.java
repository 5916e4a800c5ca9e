// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CsvHeaderTest {

  private static CsvHeader.Line read(String file) throws IOException {
    BufferedReader in = new BufferedReader(new StringReader(file));
    return CsvHeader.locate(in, "rows", new Notices(), names -> true).orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "id,text",
        "a$b,text",
        "n\u00f8kkel,text,kv:expire_at",
        "id,\u0928\u093e\u092e",
        "n\u00f8kkel,\u0928\u093e\u092e"
      })
  void anExportHasItsMarkWhateverTheNamesAre(String header) throws IOException {
    List<String> names = List.of(header.split(",", -1));
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    CellOutput.of(FileFormat.CSV, file, "rows", names).finish();

    CsvHeader.Line line = read(file.toString(UTF_8));
    assertThat(line.names()).isEqualTo(names);
    assertThat(line.isMarked()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"\"n\u00f8kkel\",text", "\"n\u00f8kkel\",\"v\u00e6r\"", "id,\"text\"", "\"id\""})
  void theQuotesOfOtherProgramsAreNoMark(String header) throws IOException {
    assertThat(read(header + "\n").isMarked()).isFalse();
  }
}
