// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.store.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A service whose other dependencies bring their own RocksDB or Ratis. The build fetches the jars.
 */
@Tag("slow")
@Timeout(300)
final class ForeignLibrariesTest {

  @TempDir Path folder;

  @Test
  void kafkaStreamsRunsBesideKvorumOnThePinnedRocksDb() throws Exception {
    assertThat(runWith("kafka")).contains("sum of counts: 3");
  }

  @ParameterizedTest
  @CsvSource({"rocksdbjni, rocksdbjni, 11.8.1, 7.9.2", "ratis, ratis-server, 3.3.0, 3.2.1"})
  void aWrongVersionIsNamedBeforeAnyFileIsMade(
      String jars, String artifact, String needed, String found) throws Exception {
    assertThat(runWith("kafka|" + jars))
        .contains(
            "StoreFailedException",
            artifact + ":" + needed + ", but the class path has " + found,
            "<artifactId>" + artifact + "</artifactId><version>" + needed + "</version>")
        .doesNotContain("move the data directory");
    assertThat(folder.resolve("kv")).doesNotExist();
  }

  /* Returns the service's output. The jars whose names begin with the pattern come before ours. */
  private String runWith(String jars) throws IOException, InterruptedException {
    List<String> path = new ArrayList<>();
    for (Path jar : DurableFiles.list(Path.of("target", "foreign"))) {
      if (jar.toFile().getName().matches("(" + jars + ").*")) {
        path.add(jar.toString());
      }
    }
    path.add(System.getProperty("java.class.path"));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(Release.JVM);
    command.addAll(
        List.of(
            "-Djava.io.tmpdir=" + folder,
            "-cp",
            String.join(File.pathSeparator, path),
            "src/test/resources/foreign/StreamsService.java",
            folder.toString()));
    Path out = folder.resolve("out.txt");
    Process service =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(out.toFile()).start();
    try {
      service.waitFor();
      return Files.readString(out);
    } finally {
      service.destroyForcibly();
    }
  }
}
