// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kvorum.api.KeyValue;
import io.kvorum.cli.text.ByteForm;
import io.kvorum.records.internal.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** A process may die between any two writes to its pipe. */
class PipeOutputProperties {

  @Property(tries = 60)
  void everyWriteButTheLastLeavesTheExportMalformed(@ForAll Random random, @ForAll boolean isCsv)
      throws IOException {
    ByteArrayOutputStream export = new ByteArrayOutputStream();
    EntryOutput entries =
        isCsv
            ? new EntryCells(FileFormat.CSV, export, ByteForm.TEXT, ByteForm.TEXT, true)
            : new JsonLines.Output(Target.text(export), ByteForm.TEXT, ByteForm.TEXT);
    for (int i = 0; i < 2_000; i++) {
      String piece = List.of("\"", "}", "\n", "x", "\"}\n").get(random.nextInt(5));
      String value = piece.repeat(random.nextInt(i == 7 ? 9_000 : 4));
      entries.add(new KeyValue(("k" + i).getBytes(UTF_8), value.getBytes(UTF_8)), null);
    }
    entries.finish();

    List<String> states = new ArrayList<>();
    ByteArrayOutputStream pipe =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            assertThat(length).isLessThanOrEqualTo(4096);
            super.write(bytes, offset, length);
            states.add(toString(UTF_8));
          }
        };
    PipeOutput out = new PipeOutput(pipe, isCsv);
    out.write(export.toByteArray());
    out.flush();
    assertThat(states).hasSizeGreaterThan(3);
    for (String state : states) {
      String lastLine = state.substring(state.lastIndexOf('\n') + 1);
      if (isCsv) {
        assertThat(state.chars().filter(each -> each == '"').count()).isOdd();
      } else {
        assertThat(lastLine).isNotEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> Json.parse(lastLine));
      }
    }
    out.finish();
    assertThat(pipe.toString(UTF_8)).isEqualTo(export.toString(UTF_8));
  }
}
