// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The program of the adversary's JVM. Its arguments are a folder for the nodes, the file for a
 * trace, the first seed, and the seconds to play. Each seed is one {@link Round}. It prints a line
 * for each, and ends with the first one that fails.
 */
final class Rounds {

  /** The exit code after a round that has not had the processors to go on. */
  static final int STARVED = 3;

  private static final Duration LONGEST = Duration.ofSeconds(20);

  private Rounds() {}

  static void main(String[] arguments) throws IOException, InterruptedException {
    Path folder = Path.of(arguments[0]);
    Path traceFile = Path.of(arguments[1]);
    long began = System.nanoTime();
    Duration time = Duration.ofSeconds(Long.parseLong(arguments[3]));
    Map<String, Long> sums = new TreeMap<>();
    for (long seed = Long.parseLong(arguments[2]); since(began).compareTo(time) < 0; seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      Cluster.Shape shape = Cluster.Shape.of(seed, random);
      Path nodes = Files.createDirectory(folder.resolve("seed-" + seed));
      Trace trace = Trace.begin();
      try {
        new Round(shape, random, nodes, trace).play(LONGEST);
      } catch (Round.StarvedException e) {
        System.out.println("seed " + seed + " has no verdict: the host is too crowded");
        Runtime.getRuntime().halt(STARVED);
      } catch (RuntimeException e) {
        trace.failure("ROUND: it has failed", e);
      }
      String round = "seed " + seed + " after " + since(began).toSeconds() + " s, " + shape;
      if (!trace.violations().isEmpty()) {
        trace.write(traceFile);
        trace.violations().forEach(what -> System.out.println("BROKEN " + round + ": " + what));
        System.out.println("the trace is in " + traceFile);
        Runtime.getRuntime().halt(1); // a thread of a node may be stuck
      }
      System.out.println(round + ": " + trace.counts());
      trace.counts().forEach((what, count) -> sums.merge(what, count, Long::sum));
      DurableFiles.deleteTree(nodes);
    }
    sums.put("sites", Site.reached());
    sums.put("seconds", since(began).toSeconds());
    System.out.println("in all: " + sums);
    Runtime.getRuntime().halt(0);
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }
}
