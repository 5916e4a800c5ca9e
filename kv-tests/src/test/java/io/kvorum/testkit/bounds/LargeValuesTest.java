// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.bounds.LargeValuesChild.Way;
import io.kvorum.testkit.process.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Eight writers at once stream values that together are larger than the heap, into three replicas
 * that all live in it. With more effort each value has a GiB, or 128 MiB in the log. The control
 * keeps the values as arrays, in the same heap and beside the same replicas: they must not fit.
 */
@Tag("slow")
final class LargeValuesTest {

  private static final boolean DEEPER = Integer.getInteger("kvorum.effort", 1) > 1;
  private static final int VALUE_MEBIBYTES = DEEPER ? 1024 : 24;
  private static final int CONTROL_MEBIBYTES = DEEPER ? 64 : 40;
  private static final int BLOB_MEBIBYTES = 4;
  private static final int HEAP_MEBIBYTES = DEEPER ? 448 : 176;
  private static final Duration LIMIT = Duration.ofMinutes(DEEPER ? 60 : 10);

  @TempDir Path folder;
  @TempDir Path temporary;

  private record End(int status, String output) {}

  @Test
  void writersAndReadersOfLargeValuesRunInASmallHeap() throws Exception {
    End end = run(VALUE_MEBIBYTES, Way.BLOBS);
    assertThat(end.status()).as(end.output()).isZero();
    assertThat(fullBlobs())
        .as("all values lie beside the log")
        .isEqualTo(LargeValuesChild.WRITERS * VALUE_MEBIBYTES / BLOB_MEBIBYTES);
  }

  @Test
  void theValuesAsArraysDoNotFit() throws Exception {
    End end = run(CONTROL_MEBIBYTES, Way.ARRAYS);
    assertThat(end.status()).isNotZero();
    assertThat(end.output()).contains("OutOfMemoryError").doesNotContain(LargeValuesChild.FITS);
  }

  private long fullBlobs() throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files
          .filter(file -> file.endsWith(Path.of("parts").resolve(file.getFileName())))
          .filter(file -> file.toFile().length() == BLOB_MEBIBYTES << 20)
          .map(file -> file.getFileName().toString())
          .filter(name -> !name.endsWith(".tmp"))
          .distinct()
          .count();
    }
  }

  /* A ChildJvm lacks the second compiler, and only that one uses the processor's SHA-256. */
  private End run(int mebibytes, Way way) throws Exception {
    List<String> options =
        List.of("-Xmx" + HEAP_MEBIBYTES + "m", "-XX:+ExitOnOutOfMemoryError", "-XX:+UseSerialGC");
    List<String> arguments = List.of(folder.toString(), Integer.toString(mebibytes), way.name());
    Path output = temporary.resolve("output");
    Process child =
        new ProcessBuilder(
                JavaCommand.of(temporary, options, LargeValuesChild.class.getName(), arguments))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasEnded = child.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
      assertThat(hasEnded).as("an end within %s:%n%s", LIMIT, Files.readString(output)).isTrue();
      return new End(child.exitValue(), Files.readString(output));
    } finally {
      child.destroyForcibly().waitFor();
    }
  }
}
