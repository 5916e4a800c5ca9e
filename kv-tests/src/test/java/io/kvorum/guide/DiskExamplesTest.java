// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.DiskError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskExamplesTest {

  @TempDir Path dir;

  @Test
  void tellsWhyAFileCannotBeWritten() throws IOException {
    assertThat(write(dir.resolve("file"), new byte[9])).isEqualTo("written");
    assertThat(write(dir.resolve("missing/file"), new byte[9]))
        .startsWith("no such file or directory: ");
  }

  private static String write(Path file, byte[] content) {
    // javadoc: DiskError
    try {
      Files.write(file, content);
      return "written";
    } catch (IOException e) {
      return DiskError.isFull(e) ? "free some space, then try again" : DiskError.reason(e);
    }
    // javadoc ends
  }
}
