// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs single seeds with changing mutants in one warm child JVM. It starts another one when a
 * mutant has ruined it. One thread at a time.
 */
public final class MutantJvm implements AutoCloseable {

  /**
   * How a seed has executed the instruction of a mutant.
   *
   * @param differences the executions in which the mutant has another outcome
   * @param hash of the seed at the first of those
   */
  public record Reach(long executions, long differences, long hash) {}

  /**
   * The end of a seed.
   *
   * @param reaches one for each mutant; empty if the seed was broken off
   * @param cost in processor time
   */
  public record Outcome(@Nullable String failure, List<Reach> reaches, Duration cost) {}

  private static final String CLOSED = "the output has ended";
  private static final int OUT_OF_MEMORY = 3;
  private static final long POLL_MILLIS = 100;

  private final SimulationJvm settings;
  private @Nullable Process child;
  private BlockingQueue<String> output = new LinkedBlockingQueue<>();

  public MutantJvm(SimulationJvm settings) {
    this.settings = settings.option("-XX:+ExitOnOutOfMemoryError");
  }

  /** Whether the next seed runs in a JVM that has run others. */
  public boolean isWarm() {
    return child != null;
  }

  /** Runs a seed on the unchanged product. The child's watchdog bounds the wait. */
  public Outcome watch(long seed, List<Mutant> mutants) {
    String names = mutants.stream().map(Mutant::toString).collect(Collectors.joining(" "));
    return run(seed + " watch " + names, Duration.ofDays(1));
  }

  /** Runs a seed with a mutant. The seed fails if it takes more processor time than the limit. */
  public Outcome plant(long seed, Mutant mutant, Duration limit) {
    return run(seed + " plant " + mutant, limit);
  }

  private Outcome run(String request, Duration limit) {
    try {
      Process jvm = child == null ? start() : child;
      Duration before = processorTime(jvm);
      jvm.getOutputStream().write((request + "\n").getBytes(UTF_8));
      jvm.getOutputStream().flush();
      return await(jvm, before, limit);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during a seed", e);
    }
  }

  private Outcome await(Process jvm, Duration before, Duration limit) throws InterruptedException {
    List<Reach> reaches = new ArrayList<>();
    StringBuilder other = new StringBuilder();
    String failure = null;
    Duration cost = Duration.ZERO;
    while (cost.compareTo(limit) <= 0) {
      String line = Objects.requireNonNullElse(output.poll(POLL_MILLIS, MILLISECONDS), "");
      Duration spent = processorTime(jvm).minus(before);
      cost = spent.isNegative() ? cost : spent;
      if (line.startsWith(MutantRunner.SITE)) {
        String[] words = line.split(" ", -1);
        reaches.add(
            new Reach(
                Long.parseLong(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3])));
      } else if (line.startsWith(MutantRunner.FAILURE)) {
        failure = line.substring(MutantRunner.FAILURE.length());
      } else if (line.equals(MutantRunner.FIT)) {
        return new Outcome(failure, reaches, cost);
      } else if (line.equals(MutantRunner.SPENT)) {
        close();
        return new Outcome(failure, reaches, cost);
      } else if (line.equals(CLOSED)) {
        int exitCode = jvm.waitFor();
        close();
        if (exitCode != OUT_OF_MEMORY) {
          throw new IllegalStateException("the JVM has ended with " + exitCode + ":\n" + other);
        }
        return new Outcome("it exhausts the memory", List.of(), cost);
      } else if (!line.isEmpty()) {
        other.append(line).append('\n');
      }
    }
    close();
    return new Outcome(
        "it does not end within " + limit.toSeconds() + " s of processor time", List.of(), cost);
  }

  private static Duration processorTime(Process jvm) {
    return jvm.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  private Process start() throws IOException {
    Process jvm = settings.start(MutantRunner.class);
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    Thread reader =
        new Thread(
            () -> {
              try {
                jvm.inputReader(UTF_8).lines().forEach(lines::add);
              } catch (UncheckedIOException e) {
                lines.add(e.toString()); // as when the child is killed
              }
              lines.add(CLOSED);
            },
            "output of a simulation");
    reader.setDaemon(true);
    reader.start();
    child = jvm;
    output = lines;
    return jvm;
  }

  /**
   * Ends the child, and deletes the files of its last seed. A further seed starts another child.
   */
  @Override
  public void close() {
    if (child == null) {
      return;
    }
    long pid = child.destroyForcibly().onExit().join().pid();
    child = null;
    try (DirectoryStream<Path> folders =
        Files.newDirectoryStream(Kernel.parentOfFolders(), Kernel.prefixOfFolders(pid) + "*")) {
      for (Path folder : folders) {
        DurableFiles.deleteTree(folder);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
