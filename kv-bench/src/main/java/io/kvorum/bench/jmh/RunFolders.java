// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options that say where a benchmark works and where it leaves its results. */
public final class RunFolders extends CheckedOptions {

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "Folder for the results. Default: bench-out/<benchmark>-<time> here.")
  private @Nullable Path out;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = {
        "Folder in which the stores are made and deleted again: it decides which disk is measured."
            + " Default: the folder of the results."
      })
  private @Nullable Path dir;

  /**
   * The folders of a run.
   *
   * @param results the folder of the results
   * @param stores a new folder for the stores, which {@link #close} deletes
   */
  public record Places(Path results, Path stores) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      DurableFiles.deleteTree(stores);
    }
  }

  /** Makes the folders; refuses, as a bad option, one that cannot be made. */
  public Places prepare() throws IOException {
    Path results = folder("--out", out == null ? defaultOut() : out);
    Path parent = folder("--dir", dir == null ? results : dir);
    return new Places(results, Files.createTempDirectory(parent, spec().name() + "-"));
  }

  private Path folder(String option, Path path) {
    try {
      return Files.createDirectories(path).toRealPath();
    } catch (IOException e) {
      throw new ParameterException(
          spec().commandLine(), option + " " + path + " cannot be used as a folder: " + e);
    }
  }

  private Path defaultOut() {
    String time =
        LocalDateTime.now(ZoneId.systemDefault())
            .format(DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT));
    return Path.of("bench-out", spec().name() + "-" + time);
  }
}
