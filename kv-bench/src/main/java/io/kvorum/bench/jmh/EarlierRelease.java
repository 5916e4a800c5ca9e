// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import java.io.File;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The option that names the jars of an earlier release, to measure it in the same run. */
public final class EarlierRelease {

  @Option(
      names = "--earlier",
      paramLabel = "DIR",
      description = "Also measure the previous release, whose jars and libraries are in DIR.")
  private @Nullable Path folder;

  /** Refuses a folder that does not hold the release: this one would be measured in its place. */
  public void check(CommandSpec command) {
    if (folder == null) {
      return;
    }
    String[] names = folder.toFile().list();
    if (names == null
        || Stream.of(names).filter(name -> name.matches("kv-(raft|records)-[0-9].*\\.jar")).count()
            < 2) {
      throw new ParameterException(
          command.commandLine(),
          "--earlier "
              + folder
              + " is not a folder that contains the jars of kv-raft and kv-records");
    }
  }

  /** The folder, if one was named. */
  public Optional<Path> folder() {
    return Optional.ofNullable(folder);
  }

  /** The class path of this JVM behind the release's jars, if a folder was named. */
  public Optional<String> classPath() {
    String own = System.getProperty("java.class.path");
    return folder()
        .map(jars -> jars.toAbsolutePath() + File.separator + "*" + File.pathSeparator + own);
  }
}
