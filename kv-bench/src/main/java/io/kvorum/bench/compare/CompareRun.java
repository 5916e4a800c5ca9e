// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.BlockDevice;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.tpcc.Scale;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Measures every case on every system that is up, in turns, and records the costs. */
final class CompareRun implements AutoCloseable {

  private final Cases cases;
  private final List<String> notes;
  private final PrintWriter progress;
  private final BlockDevice device;
  private final StealRetries retries;
  private final List<Entrant> entrants = new ArrayList<>();

  /** A system, and what has been measured of it. */
  private static final class Entrant {
    final PeerSystem name;
    final RunningSystem system;
    final Map<LoadCase, List<RoundResult>> rounds = new LinkedHashMap<>();
    final Map<LoadCase, List<Map<Cost, Double>>> costs = new LinkedHashMap<>();
    final List<Disturbance> disturbances = new ArrayList<>();
    Held packets = Held.NOTHING;
    Held fsyncs = Held.NOTHING;
    @Nullable WarmUp warmUp;

    Entrant(PeerSystem name, RunningSystem system) {
      this.name = name;
      this.system = system;
    }

    MeasuredDelays delays() {
      return system.delays(packets, fsyncs);
    }
  }

  /**
   * A run.
   *
   * @param device the device that the systems write to
   * @param notes to which sentences about failures are added
   */
  CompareRun(
      Cases cases,
      BlockDevice device,
      StealRetries retries,
      List<String> notes,
      PrintWriter progress) {
    this.cases = cases;
    this.device = device;
    this.retries = retries;
    this.notes = notes;
    this.progress = progress;
  }

  /**
   * Takes a system that has just been started, and closes it with this run.
   *
   * @param warmupLimit in seconds, of its {@link WarmUp}, which begins at once; 0 for none
   */
  void add(PeerSystem name, RunningSystem system, double warmupLimit)
      throws IOException, InterruptedException {
    Entrant entrant = new Entrant(name, system);
    entrants.add(entrant);
    say("%s is up", name);
    List<LoadCase> mix = cases.all().stream().filter(load -> takes(entrant, load)).toList();
    if (warmupLimit == 0 || mix.isEmpty()) {
      return;
    }
    try {
      WarmUp warmUp = WarmUp.run(subject(entrant), mix, warmupLimit, System::nanoTime);
      entrant.warmUp = warmUp;
      if (warmUp.warm()) {
        say("%s was %s", name, warmUp);
      } else {
        note(name + " was " + warmUp);
      }
    } catch (LoadFailedException e) {
      note(name + " is not warm, its warm-up failed: " + e.getMessage());
    }
  }

  private WarmUp.Subject subject(Entrant entrant) {
    return new WarmUp.Subject() {
      @Override
      public RoundResult round(LoadCase load, double seconds)
          throws IOException, InterruptedException {
        return filledRound(entrant, load, seconds, false).result();
      }

      @Override
      public List<Double> compileSeconds() throws InterruptedException {
        return entrant.system.compileSeconds();
      }
    };
  }

  boolean isEmpty() {
    return entrants.isEmpty();
  }

  /** A round of each case on each system, which does not count. */
  void warmUp(double seconds) throws IOException, InterruptedException {
    for (LoadCase load : cases.all()) {
      for (Entrant entrant : entrants) {
        measure(entrant, load, seconds, false);
      }
    }
  }

  void measure(int count, double seconds) throws IOException, InterruptedException {
    if (retries.count() > 0) {
      note("rounds with CPU steal were repeated (--steal-retries " + retries.count() + ")");
    }
    List<Entrant> order = new ArrayList<>(entrants);
    for (int round = 1; round <= count; round++) {
      for (LoadCase load : cases.all()) {
        StringBuilder line = new StringBuilder();
        for (Entrant entrant : order) {
          line.append(measure(entrant, load, cases.seconds(load, seconds), true));
        }
        say("round %d, %s:%s", round, load, line);
      }
      Collections.rotate(order, -1);
    }
    for (Entrant entrant : entrants) {
      if (entrant.delays().overshot()) {
        note(entrant.name + " had longer delays than were asked for: the machine was too busy");
      }
    }
  }

  private boolean takes(Entrant entrant, LoadCase load) {
    RunningSystem system = entrant.system;
    if (!cases.of(entrant.name).contains(load) || !system.isAlive() || !system.offers(load)) {
      return false;
    }
    if (system.cannotSpread(load)) {
      note(
          entrant.name
              + " is left out where callers are at all replicas: only its leader takes requests");
      return false;
    }
    return true;
  }

  private RunningSystem.Measured filledRound(
      Entrant entrant, LoadCase load, double seconds, boolean counts)
      throws IOException, InterruptedException {
    entrant.system.fill(load);
    boolean countsBytes = counts && load.workload().writes();
    Long before = countsBytes ? device.settledBytes() : null;
    RunningSystem.Measured measured = entrant.system.round(load, seconds);
    Long after = countsBytes ? device.settledBytes() : null;
    long operations = measured.result().operations();
    if (before != null && after != null && operations > 0) {
      measured.costs().put(Cost.DISK, (double) (after - before) / operations);
    }
    String error = measured.result().firstError();
    if (error != null) {
      note(entrant.name + ", " + load + ": some requests failed, such as " + error);
    }
    return measured;
  }

  private String measure(Entrant entrant, LoadCase load, double seconds, boolean counts)
      throws IOException, InterruptedException {
    if (!takes(entrant, load)) {
      return "";
    }
    try {
      StealRetries.Attempt<RunningSystem.Measured> attempt =
          () -> filledRound(entrant, load, seconds, counts);
      RunningSystem.Measured measured =
          counts
              ? retries.leastStolen(attempt, RunningSystem.Measured::disturbance)
              : attempt.run();
      RoundResult result = measured.result();
      if (counts) {
        entrant.rounds.computeIfAbsent(load, any -> new ArrayList<>()).add(result);
        entrant.costs.computeIfAbsent(load, any -> new ArrayList<>()).add(measured.costs());
        entrant.disturbances.add(measured.disturbance());
        entrant.packets = entrant.packets.plus(measured.packets());
        entrant.fsyncs = entrant.fsyncs.plus(measured.fsyncs());
      }
      Double micros = measured.costs().get(Cost.TOTAL_PROCESSOR);
      String cost = micros == null ? "" : Math.round(micros) + " us of processor each, ";
      return String.format(
          Locale.ROOT,
          " %s %,.0f (%s%s)",
          entrant.name,
          result.perSecond(),
          cost,
          measured.disturbance());
    } catch (LoadFailedException e) {
      note(entrant.name + ", " + load + ": a round could not be measured: " + e.getMessage());
      return " " + entrant.name + " failed";
    }
  }

  /** Checks the tables, and returns the results in the order in which the systems were given. */
  List<SystemResult> results(Scale scale) throws InterruptedException {
    List<SystemResult> all = new ArrayList<>();
    for (Entrant entrant : entrants) {
      List<CaseResult> results = new ArrayList<>();
      entrant.rounds.forEach((load, each) -> results.add(CaseResult.of(load, each)));
      List<CaseCost> costs = new ArrayList<>();
      entrant.costs.forEach((load, each) -> costs.add(CaseCost.of(load, each)));
      all.add(
          new SystemResult(
              entrant.name.toString(),
              entrant.system.settings(),
              results,
              costs,
              entrant.delays(),
              entrant.warmUp,
              compileSeconds(entrant),
              entrant.disturbances,
              entrant.system.checkTpcc(scale)));
    }
    return all;
  }

  private @Nullable Double compileSeconds(Entrant entrant) throws InterruptedException {
    try {
      return entrant.system.replicaCompileSeconds();
    } catch (LoadFailedException e) {
      note(entrant.name + " does not report its compile time: " + e.getMessage());
      return null;
    }
  }

  @Override
  public void close() {
    entrants.forEach(entrant -> entrant.system.close());
  }

  void note(String sentence) {
    if (!notes.contains(sentence)) {
      notes.add(sentence);
      say("%s", sentence);
    }
  }

  private void say(String format, Object... arguments) {
    progress.println(String.format(Locale.ROOT, format, arguments));
    progress.flush();
  }
}
