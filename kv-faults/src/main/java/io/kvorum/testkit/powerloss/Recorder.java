// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The preloaded library that records a child process. Compiled from source by the machine's own C
 * compiler, once per JVM, on first use. Thread-safe.
 *
 * <pre>{@code
 * Optional<String> reason = Recorder.unavailableReason(); // no compiler, say
 * reason.ifPresent(Recording::announce);
 * Assumptions.assumeTrue(reason.isEmpty(), reason.orElse(""));
 * }</pre>
 */
public final class Recorder {

  private static final PreloadedLibrary LIBRARY = PreloadedLibrary.of("recorder");

  private Recorder() {}

  /** Returns whether power loss can be recorded on this machine. */
  public static boolean isAvailable() {
    return unavailableReason().isEmpty();
  }

  /** Returns why recording is not available, and what to install; empty if it is available. */
  public static Optional<String> unavailableReason() {
    return LIBRARY.unavailableReason();
  }

  /**
   * Prepares a process so that it is recorded when it starts.
   *
   * @param root an existing, empty directory; changes under it are recorded
   * @param log the record, a file that must not exist yet, outside the root
   * @throws IllegalStateException if recording is not available
   * @throws IllegalArgumentException if root or log do not meet these conditions
   */
  public static void prepare(ProcessBuilder process, Path root, Path log) throws IOException {
    Path library = LIBRARY.require();
    Path real = root.toRealPath();
    Path record = log.toAbsolutePath().normalize();
    Path parent = record.getParent();
    if (parent == null || parent.toRealPath().startsWith(real)) {
      throw new IllegalArgumentException(
          "the power-loss test's trace file must be outside the directory under test: " + log);
    }
    if (Files.exists(record)) {
      throw new IllegalArgumentException("the power-loss test's trace file already exists: " + log);
    }
    try (Stream<Path> content = Files.list(real)) {
      if (content.findAny().isPresent()) {
        throw new IllegalArgumentException(
            "the power-loss test's root directory is not empty: " + root);
      }
    }
    process.environment().put("LD_PRELOAD", library.toString());
    process.environment().put("KVORUM_RECORDER_ROOT", real.toString());
    process.environment().put("KVORUM_RECORDER_LOG", record.toString());
    Path ack = parent.toRealPath().resolve(record.getFileName() + ".ack");
    process.environment().put(Acknowledgements.ENVIRONMENT, ack.toString());
  }
}
