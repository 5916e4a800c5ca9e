// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.store.DurableFiles;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.objectweb.asm.Type;

/**
 * Runs seeds of a scenario in a child JVM that has the kernel's agent. A scenario is a class with a
 * method {@code static void run(Kernel)}. Counts whose names begin with "fault" or "call" are
 * summed for each seed. The run ends with the first seed that fails.
 */
public final class SimulationJvm {

  /**
   * The end of a run.
   *
   * @param output all that the child has printed
   */
  public record Run(int exitCode, String output) {

    private static final Pattern SEED = Pattern.compile("(?m)^seed (-?\\d+) ([0-9a-f]{16}) ");
    private static final Pattern FAILED = Pattern.compile("(?m)^failed seeds: \\[(-?\\d+)");

    public boolean hasPassed() {
      return exitCode == 0;
    }

    /** Whether a seed has failed, and not the start of the child or a plant. */
    public boolean hasFailedSeed() {
      return failedSeed().isPresent();
    }

    /** The first seed that has failed. */
    public OptionalLong failedSeed() {
      return FAILED
          .matcher(output)
          .results()
          .mapToLong(m -> Long.parseLong(m.group(1)))
          .findFirst();
    }

    /** The hash of each seed. */
    public SortedMap<Long, String> hashes() {
      SortedMap<Long, String> hashes = new TreeMap<>();
      SEED.matcher(output).results().forEach(m -> hashes.put(Long.valueOf(m.group(1)), m.group(2)));
      return hashes;
    }

    /** The sum of a count over all seeds. */
    public long count(String what) {
      Matcher line =
          Pattern.compile("(?m)^ *(\\d+) in +\\d+ seeds: " + Pattern.quote(what) + "$")
              .matcher(output);
      return line.find() ? Long.parseLong(line.group(1)) : 0;
    }
  }

  /** Below this number of seeds, the JVM's second compiler costs more than it gains. */
  private static final int SEEDS_FOR_OPTIMISING = 50;

  private static final List<String> OPTIONS =
      List.of(
          "-ea",
          "-XX:+UnlockExperimentalVMOptions",
          "-XX:hashCode=2", // every identity hash code is 1
          "-XX:ActiveProcessorCount=2",
          "-XX:+UseSerialGC",
          "-XX:-UsePerfData",
          "-XX:-OmitStackTraceInFastThrow",
          "-Xmx2g",
          "-Xmn128m",
          "-Xlog:disable", // the warning that the agent limits class data sharing
          "-XX:-PrintWarnings");

  private String scenario;
  private long expectedSeeds;
  private final List<String> plants = new ArrayList<>();
  private final List<String> options = new ArrayList<>();
  private Path javaHome = Path.of(System.getProperty("java.home"));

  private SimulationJvm(String scenario) {
    this.scenario = scenario;
  }

  public static SimulationJvm of(Class<?> scenario) {
    return new SimulationJvm(scenario.getName());
  }

  /** Runs another scenario instead. */
  public SimulationJvm scenario(Class<?> other) {
    scenario = other.getName();
    return this;
  }

  /** Plants a fault in the product; see {@link Plants}. */
  public SimulationJvm plant(String name) {
    plants.add(name);
    return this;
  }

  /** Adds an option of the child JVM. */
  public SimulationJvm option(String option) {
    options.add(option);
    return this;
  }

  /** Uses another JDK than this JVM's. */
  public SimulationJvm javaHome(Path home) {
    javaHome = home;
    return this;
  }

  /** Goes on with further seeds, up to so many in all, until each rare situation was reached. */
  public SimulationJvm untilRareSituations(int mostSeeds) {
    return option("-Dkvorum.simulation.seedsForRare=" + mostSeeds);
  }

  /** Tells how many seeds the child is likely to run, if it gets no count or may end far sooner. */
  public SimulationJvm expecting(long seeds) {
    expectedSeeds = seeds;
    return this;
  }

  /** Runs seeds. The child's watchdog bounds the wait. */
  public Run run(long first, long count) {
    StringBuilder output = new StringBuilder();
    int exitCode = run(first, count, line -> output.append(line).append('\n'));
    return new Run(exitCode, output.toString());
  }

  /** Runs seeds, hands over each line when it is printed, and returns the exit code. */
  public int run(long first, long count, Consumer<String> lines) {
    try {
      Path folder = Files.createTempDirectory("kvorum-simulation");
      try {
        List<String> command = command(folder, expectedSeeds > 0 ? expectedSeeds : count);
        command.addAll(List.of(SeedRunner.class.getName(), scenario, "" + first, "" + count));
        command.addAll(plants);
        return await(new ProcessBuilder(command), lines);
      } finally {
        DurableFiles.deleteTree(folder);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the class's own main method, which calls {@link Kernel#run} itself. */
  public Process startMain() throws IOException {
    return start(List.of(scenario));
  }

  /** Starts a main class whose argument is the scenario. */
  Process start(Class<?> main) throws IOException {
    return start(List.of(main.getName(), scenario));
  }

  private Process start(List<String> words) throws IOException {
    Path folder = Files.createTempDirectory("kvorum-simulation");
    List<String> command = command(folder, expectedSeeds);
    command.addAll(words);
    Stream.of("", "edited", "agent.jar")
        .forEach(name -> folder.resolve(name).toFile().deleteOnExit());
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  private static int await(ProcessBuilder command, Consumer<String> lines) throws IOException {
    Process child = command.redirectErrorStream(true).start();
    try (BufferedReader output = child.inputReader(UTF_8)) {
      output.lines().forEach(lines);
      return child.onExit().join().exitValue();
    } finally {
      child.destroyForcibly();
    }
  }

  private List<String> command(Path folder, long seeds) throws IOException {
    String classPath =
        classPath().stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    Path edited = Files.createDirectory(folder.resolve("edited"));
    Plants.compileEdits(plants, edited, classPath);
    Path agent = writeAgent(folder.resolve("agent.jar"));
    List<String> command = new ArrayList<>();
    command.add(javaHome.resolve("bin").resolve("java").toString());
    command.addAll(OPTIONS);
    if (seeds < SEEDS_FOR_OPTIMISING) {
      command.add("-XX:TieredStopAtLevel=1");
    }
    command.addAll(options);
    command.addAll(List.of("-Xbootclasspath/a:" + agent, "-javaagent:" + agent));
    command.addAll(List.of("-cp", edited + File.pathSeparator + classPath));
    return command;
  }

  private static Path writeAgent(Path file) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", Agent.class.getName());
    attributes.putValue("Can-Retransform-Classes", "true");
    String hooks = Type.getInternalName(JdkHooks.class) + ".class";
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file), manifest);
        InputStream bytes =
            Objects.requireNonNull(JdkHooks.class.getResourceAsStream("/" + hooks))) {
      jar.putNextEntry(new JarEntry(hooks));
      bytes.transferTo(jar);
    }
    return file;
  }

  static List<Path> classPath() {
    // Surefire may put the real class path elsewhere than java.class.path.
    String path =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    return Stream.of(path.split(File.pathSeparator))
        .filter(entry -> !entry.isEmpty())
        .map(entry -> Path.of(entry).toAbsolutePath())
        .toList();
  }
}
