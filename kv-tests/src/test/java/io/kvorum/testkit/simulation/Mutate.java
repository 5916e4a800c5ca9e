// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.Simulate.take;

import io.kvorum.testkit.simulation.kernel.Mutant;
import io.kvorum.testkit.simulation.kernel.MutantJvm;
import io.kvorum.testkit.simulation.kernel.MutantJvm.Outcome;
import io.kvorum.testkit.simulation.kernel.MutantJvm.Reach;
import io.kvorum.testkit.simulation.kernel.Mutants;
import io.kvorum.testkit.simulation.kernel.SimulationJvm;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * The command behind {@code .ci/mutate}. It measures the simulation by faults that nobody has
 * chosen. The seeds first run on the unchanged product. A mutant then gets those that have passed
 * and in which it would have made a difference, until one fails.
 */
public final class Mutate {

  private static final String USAGE =
      """
      usage: .ci/mutate SEED COUNT [OPTION]...
      Draws COUNT mutants from SEED, and prints those that the simulation does not find.
        --seeds N         try so many seeds of the simulation; 25 at first
        --first N         the first of those; 1 at first
        --in PACKAGE      draw from this package, such as group.read; may be repeated
        --only MUTANT     try this mutant in place of the drawn ones; may be repeated
        --list            print the mutants, and run nothing
        --scenario CLASS  run another scenario
        -D..., -X...      an option of the JVM\
      """;

  /** The code for reads, writes, transactions, locks, watches and moves. */
  private static final List<String> PACKAGES =
      List.of(
          "kvorum.api",
          "api.internal",
          "internal.call",
          "internal.codec",
          "internal.lock",
          "internal.range",
          "api.lock",
          "kvorum.fsm",
          "fsm.apply",
          "fsm.interpret",
          "group.read",
          "group.write",
          "group.watch",
          "internal.client",
          "client.group",
          "client.remote",
          "client.txn",
          "cluster.shard",
          "shard.routes",
          "shard.commits",
          "shard.reads",
          "shard.moves");

  /** A mutant is found when its seed costs so many times the costliest seed without a mutant. */
  private static final int SLOWDOWN = 3;

  private static final Duration LEAST_LIMIT = Duration.ofSeconds(5);

  private record Trial(long seed, Reach reach, Duration cost) {}

  private final MutantJvm jvm;
  private final List<Mutant> mutants;
  private final Consumer<String> out;
  private final List<List<Trial>> trials = new ArrayList<>(); // by mutant
  private Duration limit = LEAST_LIMIT;
  private Duration cost = Duration.ZERO;

  private Mutate(MutantJvm jvm, List<Mutant> mutants, Consumer<String> out) {
    this.jvm = jvm;
    this.mutants = mutants;
    this.out = out;
    mutants.forEach(each -> trials.add(new ArrayList<>()));
  }

  public static void main(String[] arguments) {
    try {
      System.exit(run(List.of(arguments), System.out::println));
    } catch (IllegalArgumentException | ClassNotFoundException e) {
      System.err.println(e + "\n" + USAGE);
      System.exit(2);
    }
  }

  /** Returns 1 if a seed fails without a mutant, and else 0, whatever survives. */
  static int run(List<String> arguments, Consumer<String> out) throws ClassNotFoundException {
    Deque<String> words = new ArrayDeque<>(arguments);
    long seed = Long.parseLong(take(words));
    int count = Integer.parseInt(take(words));
    SimulationJvm settings = SimulationJvm.of(Scenario.class);
    List<String> packages = new ArrayList<>();
    List<Mutant> named = new ArrayList<>();
    long first = 1;
    int seeds = 25;
    boolean lists = false;
    while (!words.isEmpty()) {
      String word = take(words);
      switch (word) {
        case "--seeds" -> seeds = Integer.parseInt(take(words));
        case "--first" -> first = Long.parseLong(take(words));
        case "--in" -> packages.add(take(words));
        case "--only" -> named.add(Mutant.parse(take(words)));
        case "--list" -> lists = true;
        case "--scenario" -> settings.scenario(Simulate.scenario(take(words)));
        default -> settings.option(Simulate.jvmOption(word));
      }
    }
    if (count < 1 || seeds < 1) {
      throw new IllegalArgumentException("COUNT and --seeds must be at least 1");
    }
    List<Mutant> mutants =
        named.isEmpty()
            ? draw(seed, count, packages.isEmpty() ? PACKAGES : packages, out)
            : named.stream().distinct().toList();
    if (lists) {
      mutants.forEach(mutant -> out.accept(describe(mutant)));
      return 0;
    }
    try (MutantJvm jvm = new MutantJvm(settings.expecting((long) seeds * mutants.size()))) {
      Mutate run = new Mutate(jvm, mutants, out);
      boolean havePassed = run.watch(first, seeds);
      run.plantAll();
      return havePassed ? 0 : 1;
    }
  }

  private static List<Mutant> draw(
      long seed, int count, List<String> packages, Consumer<String> out) {
    List<Mutant> all = new ArrayList<>(Mutants.in(packages));
    if (all.isEmpty()) {
      throw new IllegalArgumentException(packages + " have no mutants");
    }
    Collections.shuffle(all, new Random(seed));
    List<Mutant> drawn = all.subList(0, Math.min(count, all.size()));
    out.accept("drawn: " + drawn.size() + " of " + all.size() + " mutants");
    return drawn;
  }

  private static String describe(Mutant mutant) {
    String details = mutant.description() + "\n" + Mutants.placeOf(mutant);
    return mutant + "\n" + details.indent(4).stripTrailing();
  }

  /* False if a seed has failed. Such a seed tries no mutant. */
  private boolean watch(long first, int seeds) {
    boolean havePassed = true;
    for (long seed = first; seed < first + seeds; seed++) {
      Outcome outcome = jvm.watch(seed, mutants);
      cost = cost.plus(outcome.cost());
      if (outcome.failure() != null) {
        out.accept("seed " + seed + " FAILS without a mutant: " + shorten(outcome.failure()));
        havePassed = false;
        continue;
      }
      out.accept("seed " + seed + " passes without a mutant");
      limit = Collections.max(List.of(limit, outcome.cost().multipliedBy(SLOWDOWN)));
      for (int i = 0; i < mutants.size(); i++) {
        trials.get(i).add(new Trial(seed, outcome.reaches().get(i), outcome.cost()));
      }
    }
    return havePassed;
  }

  private void plantAll() {
    List<String> survivors = new ArrayList<>();
    for (int i = 0; i < mutants.size(); i++) {
      Mutant mutant = mutants.get(i);
      if (!isFound(mutant, trials.get(i))) {
        String how = howExecuted(trials.get(i));
        out.accept("SURVIVED " + mutant + ", " + how);
        survivors.add(describe(mutant) + "\n    " + how);
      }
    }
    out.accept(
        (mutants.size() - survivors.size())
            + " of "
            + mutants.size()
            + " mutants were found, in "
            + cost.toSeconds()
            + " s of processor time");
    if (!survivors.isEmpty()) {
      out.accept("To run a survivor alone: .ci/simulate FIRST COUNT --plant 'mutant NAME'");
      survivors.forEach(out);
    }
  }

  /* The seeds with the most differences for their cost come first. */
  private boolean isFound(Mutant mutant, List<Trial> all) {
    List<Trial> promising =
        all.stream()
            .filter(trial -> trial.reach.differences() > 0)
            .sorted(
                Comparator.comparingDouble(trial ->
                    trial.cost.toMillis() / Math.log1p((double) trial.reach.differences())))
            .toList();
    for (Trial trial : promising) {
      String failure = plant(mutant, trial).failure();
      if (failure != null) {
        out.accept("found " + mutant + " by seed " + trial.seed + ": " + shorten(failure));
        return true;
      }
    }
    return false;
  }

  /*
   * A seed must come to the mutant just as it did without one. If not, static state of earlier seeds
   * has interfered, and only a new JVM tells the truth.
   */
  private Outcome plant(Mutant mutant, Trial trial) {
    boolean isWarm = jvm.isWarm();
    Outcome outcome = jvm.plant(trial.seed, mutant, limit);
    cost = cost.plus(outcome.cost());
    if (isWarm && outcome.reaches().stream().anyMatch(now -> now.hash() != trial.reach.hash())) {
      out.accept("seed " + trial.seed + " has not repeated itself; it runs in a new JVM");
      jvm.close();
      return plant(mutant, trial);
    }
    return outcome;
  }

  private static String howExecuted(List<Trial> all) {
    long executing = all.stream().filter(trial -> trial.reach.executions() > 0).count();
    List<Long> differing =
        all.stream().filter(trial -> trial.reach.differences() > 0).map(Trial::seed).toList();
    if (executing == 0) {
      return "executed by no seed";
    }
    return "executed by "
        + executing
        + " of "
        + all.size()
        + (differing.isEmpty()
            ? " seeds, never with another outcome"
            : " seeds, with another outcome in " + differing);
  }

  private static String shorten(String failure) {
    return failure.substring(0, Math.min(failure.length(), 200));
  }
}
