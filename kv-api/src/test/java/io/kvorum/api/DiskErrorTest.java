// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiskErrorTest {

  /** Where the system has no translation, it answers in English. */
  @ParameterizedTest
  @ValueSource(strings = {"en", "de"})
  @Timeout(60)
  void aFullDiskIsRecognisedInEveryLanguage(String language) throws Exception {
    assumeTrue(Files.exists(Path.of("/dev/full")), "Linux: /dev/full");
    ProcessBuilder child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                FullDisk.class.getName())
            .redirectErrorStream(true);
    child.environment().put("LC_ALL", "C.UTF-8");
    child.environment().put("LANGUAGE", language);
    Process process = child.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    assertThat(output).startsWith("full: ");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "There is not enough space on the disk",
        "The disk is full.",
        "Disc quota exceeded"
      })
  void theSentencesOfWindowsAndMacOsAreKnown(String sentence) {
    assertThat(DiskError.isFull(new FileSystemException("file", null, sentence))).isTrue();
  }

  @Test
  void anotherErrorIsNoFullDisk() {
    assertThat(DiskError.isFull(new IOException("Input/output error"))).isFalse();
    assertThat(DiskError.isFull(new IOException((String) null))).isFalse();
    assertThat(DiskError.isFull(new IllegalStateException(new IOException("Disk quota exceeded"))))
        .isTrue();
  }

  @Test
  void theReasonIsNeverOnlyTheNameOfAFile() {
    assertThat(DiskError.reason(new AccessDeniedException("/d/LOCK")))
        .isEqualTo("permission denied: /d/LOCK");
    assertThat(DiskError.reason(new FileSystemException("/d", null, "Read-only file system")))
        .isEqualTo("/d: Read-only file system");
    assertThat(DiskError.reason(new IOException((String) null))).isEqualTo("IOException");
  }

  /** Writes to the device that is always full. */
  static final class FullDisk {

    private FullDisk() {}

    public static void main(String[] args) throws IOException {
      Thread.currentThread().interrupt();
      boolean known = DiskError.isFull(new IOException("No space left on device"));
      if (!known || !Thread.interrupted()) {
        throw new AssertionError("an interrupt is in the way");
      }
      try (FileChannel device = FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
        var _ = device.write(ByteBuffer.allocate(9));
      } catch (IOException e) {
        System.out.println((DiskError.isFull(e) ? "full: " : "not full: ") + e.getMessage());
      }
    }
  }
}
