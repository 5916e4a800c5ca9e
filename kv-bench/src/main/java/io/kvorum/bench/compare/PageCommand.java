// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Versions;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.EarlierRelease;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code kv bench page}: measures each {@link PagePart}, and writes the {@link Page}. */
@Command(
    name = "page",
    mixinStandardHelpOptions = true,
    description = {
      "Measures the figures of docs/benchmarks.md, and writes them into that page and the README."
          + " Takes over an hour; needs git, PostgreSQL, etcd, and what compare --standard needs."
          + " Each part keeps its results in a folder, so that one can be repeated."
    })
public final class PageCommand extends BenchCommand implements Callable<Integer> {

  private static final int GIT_SECONDS = 60;
  private static final int MAX_ROUNDS = 100;
  private static final int MAX_SECONDS = 3_600;
  private static final int MAX_MINUTES = 24 * 60;

  /** Of a part's time, for checking its tables and ending its processes. */
  private static final int ENDING_SECONDS = 60;

  @Option(names = "--steal-retries", paramLabel = "N", description = "As in compare. Default: 0.")
  private int stealRetries;

  @Option(
      names = "--parts",
      split = ",",
      paramLabel = "NAME",
      description =
          "Measure only these, of: ${COMPLETION-CANDIDATES}. The others keep their saved results.")
  private List<PagePart> parts = List.of();

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description =
          "Rounds of each case. Default: 7. With fewer than 7,"
              + " the pages are written as for --trial.")
  private @Nullable Integer rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "Length of a round; light cases take a third of it. Default: 3.")
  private @Nullable Integer seconds;

  @Option(
      names = "--warmup-limit",
      paramLabel = "S",
      description =
          "The longest warm-up of a system. Default: 150 in the parts etcd, rheakv and sync-modes,"
              + " otherwise 300.")
  private @Nullable Integer warmupLimit;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description =
          "Stop adding rounds in time to end after about so many minutes. Default: no limit.")
  private @Nullable Integer minutes;

  @Option(names = "--saved", description = "Measure nothing: write the pages from saved results.")
  private boolean saved;

  @Option(
      names = "--trial",
      description =
          "Try the command with very short runs. The pages are written beside the results, and the"
              + " source tree stays as it is.")
  private boolean trial;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          "Folder for the results, on the disk that is measured. Default: bench-out/page here, or"
              + " bench-out/page-trial.")
  private @Nullable Path out;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Folder for the replicas' data. Default: the folder of the results.")
  private @Nullable Path dir;

  @Override
  public Integer call() throws Exception {
    if (saved && !parts.isEmpty()) {
      throw new ParameterException(
          spec().commandLine(),
          "--saved runs no benchmarks, so it cannot be combined with --parts");
    }
    // Checked here, because a part begins by discarding its saved results.
    checkIfGiven("--rounds", rounds, MAX_ROUNDS);
    checkIfGiven("--seconds", seconds, MAX_SECONDS);
    checkIfGiven("--warmup-limit", warmupLimit, MAX_SECONDS);
    checkIfGiven("--minutes", minutes, MAX_MINUTES);
    check("--steal-retries", stealRetries, 0, Plan.MAX_STEAL_RETRIES);
    String tree = System.getProperty(PeerClassPath.ROOT_PROPERTY);
    if (tree == null) {
      throw new BenchmarkFailedException(
          "run this command with the kv script of a source tree", null);
    }
    Path root = Path.of(tree);
    Path results = out != null ? out : Path.of("bench-out", trial ? "page-trial" : "page");
    if (!saved) {
      measure(wantedParts(), root, results);
    }
    write(results, root, isDraft() ? results : root);
    return 0;
  }

  private void checkIfGiven(String option, @Nullable Integer value, int max) {
    if (value != null) {
      check(option, value, 1, max);
    }
  }

  /** Whether the run is too short for figures that may be published. */
  private boolean isDraft() {
    return trial || (rounds != null && rounds < Figures.MIN_ROUNDS);
  }

  List<PagePart> wantedParts() {
    return parts.isEmpty() ? List.of(PagePart.values()) : parts;
  }

  /** Writes the documents from saved results. */
  void write(Path results, Path root, Path target) throws IOException {
    Page page = Page.read(results, isDraft());
    if (page.comparisons().isEmpty() && page.apply() == null) {
      throw new BenchmarkFailedException(results + " has no results", null);
    }
    page.write(root, target);
    PrintWriter stdout = spec().commandLine().getOut();
    stdout.println("written: " + target + " (README.md and " + Page.FILE + ")");
    stdout.flush();
    Map<PagePart, List<String>> missing = page.missing();
    if (!missing.isEmpty()) {
      throw new BenchmarkFailedException(
          "figures are missing for "
              + missing.values().stream()
                  .flatMap(List::stream)
                  .map(title -> "\"" + title + "\"")
                  .toList()
              + ", which lack "
              + Figures.MIN_ROUNDS
              + " warm, undisturbed rounds; "
              + again(List.copyOf(missing.keySet())),
          null);
    }
  }

  /** A part that fails does not keep the later parts from being measured. */
  private void measure(List<PagePart> wanted, Path root, Path results) throws Exception {
    wanted.stream().flatMap(part -> part.systems().stream()).forEach(this::checkAvailable);
    PageResults.Origin origin = new PageResults.Origin(commit(root), release());
    long begin = System.nanoTime();
    List<PagePart> failed = new ArrayList<>();
    for (int i = 0; i < wanted.size(); i++) {
      PagePart part = wanted.get(i);
      Path folder = Files.createDirectories(results.resolve(part.toString()));
      Files.deleteIfExists(folder.resolve(part.resultsFile()));
      Json.write(folder.resolve(PageResults.Origin.FILE), origin);
      say("part " + part);
      try {
        run(
            part,
            folder,
            limitSeconds(wanted.subList(i, wanted.size()), (System.nanoTime() - begin) / 1e9));
      } catch (BenchmarkFailedException | IOException e) {
        say("part " + part + " failed: " + e.getMessage());
        failed.add(part);
      }
    }
    if (!failed.isEmpty()) {
      throw new BenchmarkFailedException("no page was written; " + again(failed), null);
    }
  }

  /**
   * The time for the first of the remaining parts: its share of what the earlier ones have left.
   */
  double limitSeconds(List<PagePart> remaining, double usedSeconds) {
    int own = remaining.get(0).minutes();
    if (minutes == null) {
      return Double.POSITIVE_INFINITY;
    }
    double share = (double) own / remaining.stream().mapToInt(PagePart::minutes).sum();
    return share * (60.0 * minutes - usedSeconds) - ENDING_SECONDS;
  }

  private void checkAvailable(PeerSystem system) {
    try {
      PeerClassPath.of(system, new EarlierRelease());
    } catch (LoadFailedException e) {
      throw new BenchmarkFailedException(system + " cannot run here: " + e.getMessage(), e);
    }
  }

  /** The options of the part's command. */
  List<String> options(PagePart part, Path folder) {
    List<String> lengths =
        List.of(
            "--rounds=" + Objects.requireNonNullElse(rounds, Figures.MIN_ROUNDS),
            "--seconds=" + Objects.requireNonNullElse(seconds, 3),
            "--warmup-limit=" + Objects.requireNonNullElse(warmupLimit, part.warmupLimit()),
            "--steal-retries=" + stealRetries);
    List<String> options = new ArrayList<>(part.options(trial, lengths));
    options.addAll(List.of("--out=" + folder, "--dir=" + (dir == null ? folder : dir)));
    return options;
  }

  private void run(PagePart part, Path folder, double limitSeconds) throws Exception {
    Callable<Integer> command = part.command(limitSeconds);
    new CommandLine(command)
        .setOut(spec().commandLine().getOut())
        .setErr(spec().commandLine().getErr())
        .parseArgs(options(part, folder).toArray(String[]::new));
    command.call();
  }

  private static String again(List<PagePart> parts) {
    return "repeat with --parts " + String.join(",", parts.stream().map(String::valueOf).toList());
  }

  /** The release that this build is, or leads to: 0.10 for 0.10.0-SNAPSHOT. */
  private static String release() {
    return Versions.of("kvorum").replaceFirst("([.]0)?(-SNAPSHOT)?$", "");
  }

  /** The last commit that has changed the measured code. This command itself changes documents. */
  private static String commit(Path root) throws IOException, InterruptedException {
    String changed = git(root, "diff", "--shortstat", "HEAD");
    return git(root, "log", "-1", "--format=%h") + (changed.isEmpty() ? "" : " with changes");
  }

  /** Runs a command on the code. It must print no more than a pipe holds. */
  private static String git(Path root, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("git", "-C", root.toString()));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--", ".", ":!*.md", ":!docs", ":!*/src/test/*"));
    Process git =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    if (!git.waitFor(GIT_SECONDS, TimeUnit.SECONDS) || git.exitValue() != 0) {
      git.destroyForcibly();
      throw new BenchmarkFailedException("cannot determine the Git commit of " + root, null);
    }
    return new String(git.getInputStream().readAllBytes(), UTF_8).strip();
  }

  private void say(String line) {
    PrintWriter err = spec().commandLine().getErr();
    err.println(line);
    err.flush();
  }
}
