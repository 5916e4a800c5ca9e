// SPDX-License-Identifier: Apache-2.0
package io.kvorum.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.process.JavaCommand;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The README's program is compiled and run as a reader would do it, on ports that are free. */
class ReadmeTest {

  private static final Path README = Path.of("..", "README.md");
  private static final Path SLF4J_SIMPLE = Path.of("target", "slf4j-simple.jar").toAbsolutePath();
  private static final int SCREEN_LINES = 25;
  private static final String LOGBACK_AT_INFO =
      """
      <configuration>
        <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
          <encoder><pattern>%level %logger - %msg%n</pattern></encoder>
        </appender>
        <root level="INFO"><appender-ref ref="out"/></root>
      </configuration>
      """;

  /** A starved machine earns these warnings, and a new JDK warns of native code by itself. */
  private static final Pattern OF_THE_MACHINE =
      Pattern.compile(
          "JvmPauseMonitor|^GC pool |^No GCs detected|waiting for the cluster"
              + "|the data directory is new[.] If|^WARNING: |^(NOTE: )?Picked up ");

  @TempDir Path folder;

  @Test
  @Tag("slow")
  void theProgramRunsTwice() throws Exception {
    String source = Files.writeString(folder.resolve("Hello.java"), code(1)).toString();

    for (int id = 1; id <= 2; id++) {
      assertThat(run(withSlf4jSimple(source)))
          .filteredOn(line -> !line.contains("INFO io.kvorum."))
          .containsExactly("mailed Order[id=" + id + ", customer=ann]");
    }
  }

  /* The README's class path has the logger's settings of the kv command. */
  @Test
  @Tag("slow")
  void withItsOptionsTheProgramPrintsOneLine() throws Exception {
    String options = Files.readString(README).split("```\njava ", -1)[1].split(" \\\\", -1)[0];
    Path settings = Path.of("../kv-cli/src/main/resources/logback.xml").toAbsolutePath();
    String source = Files.writeString(folder.resolve("Hello.java"), code(1)).toString();
    List<String> command = new ArrayList<>(java(source, "-Dlogback.configurationFile=" + settings));
    command.removeIf(option -> option.startsWith("--"));
    command.addAll(1, List.of(options.split(" ", -1)));

    assertThat(run(command)).containsExactly("mailed Order[id=1, customer=ann]");
    assertThat(folder.resolve("out")).content().doesNotContain("restricted", "sun.misc.Unsafe");
  }

  @Test
  void theDependenciesNameEachModuleThatTheProgramImports() throws Exception {
    List<String> imported =
        Pattern.compile("import io[.]kvorum[.](\\w+)")
            .matcher(code(1))
            .results()
            .map(found -> "<artifactId>kv-" + found.group(1) + "</artifactId>")
            .toList();

    assertThat(Files.readString(README)).contains(imported);
  }

  private static String code(int block) throws Exception {
    return Files.readString(README).split("```java\n", -1)[block].split("```", -1)[0];
  }

  @Test
  @Tag("slow")
  void theClusterStartsTwiceAndLogsAScreenful() throws Exception {
    String program = Files.readString(Path.of("src/test/resources/readme/three-nodes.txt"));
    assertThat(program).containsIgnoringWhitespaces(code(2));
    List<Integer> ports = FreePorts.choose(3);
    for (int i = 0; i < 3; i++) {
      assertThat(program).contains("127.0.0.1:" + (7101 + i));
      program = program.replace("127.0.0.1:" + (7101 + i), "127.0.0.1:" + ports.get(i));
    }
    String source = Files.writeString(folder.resolve("Hello.java"), program).toString();

    List<String> first = run(withLogback(source));
    tellsItsStory(first, 1);
    assertThat(String.join("\n", first))
        .contains("founding the cluster", "n2: joining the cluster", "n3: joining the cluster");

    tellsItsStory(run(withSlf4jSimple(source)), 2);
  }

  private static void tellsItsStory(List<String> lines, int visits) {
    String result = "visits of /home: " + visits;
    assertThat(lines).contains(result);
    // A slow machine may repeat a step of the placement.
    assertThat(lines.stream().distinct()).hasSizeLessThanOrEqualTo(SCREEN_LINES);
    assertThat(lines)
        .filteredOn(line -> !line.contains("Failed to recognize")) // after a contested election
        .allMatch(line -> line.equals(result) || line.contains("INFO io.kvorum."));
    for (String id : List.of("n1", "n2", "n3")) {
      assertThat(String.join("\n", lines))
          .containsSubsequence(id + ": started at", result, id + ": closed");
    }
    assertThat(lines).anyMatch(line -> line.contains("n1: the leader of kvorum is n1"));
  }

  @Test
  void slf4jSimpleKeepsTheLevelsOfItsUserAndShowsWarnings() throws Exception {
    Files.writeString(
        folder.resolve("simplelogger.properties"),
        "org.slf4j.simpleLogger.log.org.apache.ratis.grpc=info");
    assertThat(run(withSlf4jSimple(Messages.class.getName())))
        .map(line -> line.replace("[main] ", ""))
        .containsExactly(
            "WARN org.apache.ratis.server - warning",
            "INFO org.apache.ratis.grpc.server.GrpcLogAppender - detail",
            "WARN org.apache.ratis.grpc.server.GrpcLogAppender - warning");
  }

  /** Logs in the name of Ratis. */
  public static final class Messages {

    private Messages() {}

    public static void main(String[] args) {
      var _ = KvNode.builder();
      for (String name : List.of("server", "grpc.server.GrpcLogAppender")) {
        LoggerFactory.getLogger("org.apache.ratis." + name).info("detail");
        LoggerFactory.getLogger("org.apache.ratis." + name).warn("warning");
      }
    }
  }

  private List<String> withLogback(String main) throws Exception {
    Path settings = Files.writeString(folder.resolve("info.xml"), LOGBACK_AT_INFO);
    return java(main, "-Dlogback.configurationFile=" + settings);
  }

  private List<String> withSlf4jSimple(String main) {
    assertThat(SLF4J_SIMPLE).as("the build copies it").exists();
    List<String> command = new ArrayList<>(java(main, "-Xlog:disable"));
    command.removeIf(option -> option.startsWith("-XX:SharedArchiveFile"));
    int at = command.indexOf("-cp") + 1;
    Stream<String> others =
        Stream.of(command.get(at).split(File.pathSeparator, -1))
            .filter(entry -> !new File(entry).getName().startsWith("logback-"));
    command.set(
        at,
        Stream.concat(others, Stream.of(SLF4J_SIMPLE.toString(), folder.toString()))
            .collect(Collectors.joining(File.pathSeparator)));
    return command;
  }

  private List<String> java(String main, String option) {
    return JavaCommand.of(
        folder, List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", option), main, List.of());
  }

  /** The lines of both output streams. */
  private List<String> run(List<String> command) throws Exception {
    Path out = folder.resolve("out");
    Process process =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("it ends").isTrue();
      assertThat(process.exitValue()).as("%s", Files.readString(out)).isZero();
      return Files.readAllLines(out).stream()
          .filter(OF_THE_MACHINE.asPredicate().negate())
          .toList();
    } finally {
      process.destroyForcibly();
    }
  }
}
