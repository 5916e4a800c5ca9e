// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.EarlierRelease;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code kv bench page}: measures each {@link PagePart}, and writes the {@link Page}. */
@Command(
    name = "page",
    mixinStandardHelpOptions = true,
    description = {
      "Measures the figures of docs/benchmarks.md, and writes them into that page and the README."
          + " Takes about an hour; needs git, etcd on the PATH, and what compare --standard"
          + " needs. Each part keeps its results in a folder, so that one can be repeated."
          + " By default it measures the parts standard, loopback and apply. The tpcc parts and"
          + " records need PostgreSQL. --earlier adds a column to loopback and the tpcc parts."
    })
public final class PageCommand extends BenchCommand implements Callable<Integer> {

  private static final int GIT_SECONDS = 60;
  private static final int MAX_ROUNDS = 100;
  private static final int MAX_SECONDS = 3_600;

  @Mixin private EarlierRelease earlier = new EarlierRelease();

  @Mixin private StealRetries retries = new StealRetries();

  @Option(
      names = "--parts",
      split = ",",
      paramLabel = "NAME",
      description =
          "Measure only these, of: ${COMPLETION-CANDIDATES}. The others keep their saved results.")
  private List<PagePart> parts = List.of();

  @Option(names = "--all", description = "Measure all parts, in about two hours.")
  private boolean all;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "3",
      description = "Rounds of each case of a comparison. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "30",
      description =
          "Length of a round of puts under full load; other rounds take a third of it. Default:"
              + " ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--warmup-limit",
      paramLabel = "S",
      defaultValue = "300",
      description = "The longest warm-up of a system. Default: ${DEFAULT-VALUE}.")
  private int warmupLimit;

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
    if (all && (saved || !parts.isEmpty())) {
      throw new ParameterException(
          spec().commandLine(), "--all cannot be combined with --saved or --parts");
    }
    // Checked here, because a part begins by discarding its saved results.
    check("--rounds", rounds, 1, MAX_ROUNDS);
    check("--seconds", seconds, 1, MAX_SECONDS);
    check("--warmup-limit", warmupLimit, 1, MAX_SECONDS);
    earlier.check(spec());
    check("--steal-retries", retries.count(), 0, StealRetries.MAX);
    String tree = System.getProperty(PeerClassPath.ROOT_PROPERTY);
    if (tree == null) {
      throw new BenchmarkFailedException(
          "run this command with the kv script of a source tree", null);
    }
    Path root = Path.of(tree);
    Path results = out != null ? out : Path.of("bench-out", trial ? "page-trial" : "page");
    try {
      if (!saved) {
        measure(wantedParts(), root, results);
      }
      write(results, root, trial ? results : root);
      return 0;
    } catch (IOException e) {
      throw new BenchmarkFailedException("the page could not be generated: " + e, e);
    }
  }

  List<PagePart> wantedParts() {
    if (all) {
      return List.of(PagePart.values());
    }
    return parts.isEmpty() ? PagePart.DEFAULT : parts;
  }

  /** Writes the documents from saved results. A section needs no results of other parts. */
  void write(Path results, Path root, Path target) throws IOException {
    List<PageSection> sections = PageSection.read(results);
    List<PagePart> incomplete = new ArrayList<>();
    Path source = root;
    String written = "only the measured sections of " + Page.FILE;
    if (sections.isEmpty()
        || PagePart.DEFAULT.stream().allMatch(part -> Page.hasResults(results, part))) {
      Page page = Page.read(results);
      page.write(source, target);
      source = target;
      written = "README.md, " + Page.FILE + " and its plots";
      incomplete.addAll(page.incomplete());
    }
    for (PageSection section : sections) {
      section.write(source, target);
      source = target;
      if (!section.isComplete()) {
        incomplete.add(section.part());
      }
    }
    PrintWriter stdout = spec().commandLine().getOut();
    stdout.println("written: " + target + " (" + written + ")");
    stdout.flush();
    if (!incomplete.isEmpty()) {
      throw new BenchmarkFailedException("figures are missing; " + again(incomplete), null);
    }
  }

  /** A part that fails does not keep the later parts from being measured. */
  private void measure(List<PagePart> wanted, Path root, Path results) throws Exception {
    wanted.stream().flatMap(part -> part.systems().stream()).forEach(this::checkAvailable);
    String commit = commit(root);
    List<PagePart> failed = new ArrayList<>();
    for (PagePart part : wanted) {
      Path folder = Files.createDirectories(results.resolve(part.toString()));
      Path stamp = folder.resolve(Page.COMMIT_FILE);
      Files.deleteIfExists(stamp);
      say("part " + part);
      try {
        run(part, folder);
        Files.writeString(stamp, commit + "\n");
      } catch (BenchmarkFailedException e) {
        say("part " + part + " failed: " + e.getMessage());
        failed.add(part);
      }
    }
    if (!failed.isEmpty()) {
      throw new BenchmarkFailedException("no page was written; " + again(failed), null);
    }
  }

  private void checkAvailable(PeerSystem system) {
    try {
      PeerClassPath.of(system, earlier);
    } catch (LoadFailedException e) {
      throw new BenchmarkFailedException(system + " cannot run here: " + e.getMessage(), e);
    }
  }

  /** The options of the part's command. */
  List<String> options(PagePart part, Path folder) {
    List<String> lengths =
        List.of(
            "--rounds=" + rounds,
            "--seconds=" + seconds,
            "--warmup-limit=" + warmupLimit,
            "--steal-retries=" + retries.count());
    List<String> options = new ArrayList<>(part.options(trial, lengths));
    options.addAll(List.of("--out=" + folder, "--dir=" + (dir == null ? folder : dir)));
    if (part == PagePart.LOOPBACK || PagePart.TPCC.contains(part)) {
      earlier.folder().ifPresent(jars -> options.add("--earlier=" + jars));
    }
    return options;
  }

  private void run(PagePart part, Path folder) throws Exception {
    Callable<Integer> command = part.command();
    new CommandLine(command)
        .setOut(spec().commandLine().getOut())
        .setErr(spec().commandLine().getErr())
        .parseArgs(options(part, folder).toArray(String[]::new));
    command.call();
  }

  private static String again(List<PagePart> parts) {
    return "repeat with --parts " + String.join(",", parts.stream().map(String::valueOf).toList());
  }

  /** Changed documents do not count: this command changes them. */
  private static String commit(Path root) throws IOException, InterruptedException {
    String changed = git(root, "diff", "--shortstat", "HEAD", "--", ".", ":!*.md", ":!docs");
    return git(root, "rev-parse", "--short", "HEAD") + (changed.isEmpty() ? "" : " with changes");
  }

  /** For a command that prints no more than a pipe holds. */
  private static String git(Path root, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("git", "-C", root.toString()));
    command.addAll(List.of(arguments));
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
