// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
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
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * A service whose other dependencies bring their own RocksDB, Ratis, Jackson, SLF4J or Kvorum. The
 * build fetches the jars.
 */
@Tag("slow")
@Timeout(300)
final class ForeignLibrariesTest {

  private static final Path FOREIGN = Path.of("target", "foreign");

  @TempDir Path folder;

  @Test
  void kafkaStreamsRunsBesideKvorumOnThePinnedRocksDb() throws Exception {
    assertThat(runWith("kafka")).contains("sum of counts: 3");
  }

  @ParameterizedTest
  @CsvSource({"rocksdbjni, rocksdbjni, 11.14.0, 7.9.2", "ratis, ratis-server, 3.3.1, 3.2.1"})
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

  @Test
  void tablesWorkWithTheOldestJackson3() throws Exception {
    assertThat(run(FOREIGN, "jackson-core", RecordsService.class.getName()))
        .contains("read back: true");
  }

  @Test
  void aNodeAndAClientRunOnSlf4j17AndRatisStaysQuiet() throws Exception {
    assertThat(run(FOREIGN, "slf4j", ClientService.class.getName()))
        .contains("org.slf4j.impl.SimpleLoggerFactory", "INFO io.kvorum", "counted: 2")
        .doesNotContain("INFO org.apache.ratis");
  }

  /** Counts at a node and at a client. */
  static final class ClientService {
    public static void main(String[] arguments) {
      System.out.println(LoggerFactory.getILoggerFactory().getClass().getName());
      String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
      KvNode.Builder builder = KvNode.builder().dataDir(Path.of(arguments[0], "kv"));
      try (KvNode node = builder.peer("n1", address).seeds(address).replicas(1).start();
          KvorumClient client = KvorumClient.builder().seeds(address).start()) {
        node.kv().counter("calls").increment();
        System.out.println("counted: " + client.kv().counter("calls").increment());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"kv-(api|store|fsm|raft)|ratis", "kv-(api|records)"})
  void aMixWithAnOlderKvorumIsRefusedBeforeAnyFileIsMade(String older) throws Exception {
    assertThat(run(Release.previous().jars(), older, RecordsService.class.getName()))
        .contains("StoreFailedException: Kvorum's jars must have one version", "kvorum-bom");
    assertThat(folder.resolve("kv")).doesNotExist();
  }

  private String runWith(String names) throws IOException, InterruptedException {
    return run(FOREIGN, names, "src/test/resources/foreign/StreamsService.java");
  }

  /* Returns the service's output. The jars whose names begin with the pattern replace ours. */
  private String run(Path source, String jars, String program)
      throws IOException, InterruptedException {
    List<String> path = new ArrayList<>();
    for (Path jar : DurableFiles.list(source)) {
      if (jar.toFile().getName().matches("(" + jars + ").*")) {
        path.add(jar.toString());
      }
    }
    assertThat(path).isNotEmpty();
    for (String own : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!own.replace(File.separatorChar, '/').matches(".*/(" + jars + ")/target/.*")) {
        path.add(own);
      }
    }
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(Release.JVM);
    command.addAll(
        List.of(
            "-Djava.io.tmpdir=" + folder,
            "-cp",
            String.join(File.pathSeparator, path),
            program,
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
