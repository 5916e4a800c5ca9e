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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Measures every case on every system that is up, in turns, and records the costs. */
final class CompareRun implements AutoCloseable {

  private final long begin = System.nanoTime();
  private final Cases cases;
  private final Plan plan;
  private final List<String> notes;
  private final PrintWriter progress;
  private final BlockDevice device;
  private final int stealRetries;
  private final List<Entrant> entrants = new ArrayList<>();

  /** A system, and what has been measured of it. */
  private static final class Entrant implements Schedule.Runner {
    final PeerSystem name;
    final RunningSystem system;
    final Map<LoadCase, List<RoundResult>> rounds = new LinkedHashMap<>();
    final Map<LoadCase, List<Map<Cost, Double>>> costs = new LinkedHashMap<>();
    final List<Disturbance> disturbances = new ArrayList<>();
    final List<Sample> samples = new ArrayList<>();
    Held packets = Held.NOTHING;
    Held fsyncs = Held.NOTHING;
    @Nullable WarmUp warmUp;

    Entrant(PeerSystem name, RunningSystem system) {
      this.name = name;
      this.system = system;
    }

    @Override
    public boolean takes(LoadCase load) {
      return system.isAlive() && system.offers(load);
    }

    @Override
    public List<Sample> samples() {
      return samples;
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
      Plan plan,
      BlockDevice device,
      int stealRetries,
      List<String> notes,
      PrintWriter progress) {
    this.cases = cases;
    this.plan = plan;
    this.device = device;
    this.stealRetries = stealRetries;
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
    List<LoadCase> mix = cases.all().stream().filter(entrant::takes).toList();
    if (warmupLimit == 0 || mix.isEmpty()) {
      return;
    }
    try {
      WarmUp warmUp =
          WarmUp.run(subject(entrant), mix, plan.firstSeconds(), warmupLimit, System::nanoTime);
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
      public List<Double> compileSeconds() {
        return entrant.system.compileSeconds();
      }

      @Override
      public void passed(double seconds, double share) {
        say(
            "%s after %.0f s: compiling for %.0f %% of the time",
            entrant.name, seconds, 100 * share);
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
        if (entrant.takes(load)) {
          measure(entrant, load, seconds, 0);
        }
      }
    }
  }

  /** Saves the results so far. */
  interface Saver {
    void save(List<SystemResult> unchecked) throws IOException;
  }

  void measure(int count, double seconds, Saver saver) throws IOException, InterruptedException {
    if (stealRetries > 0) {
      note("rounds with CPU steal were repeated (--steal-retries " + stealRetries + ")");
    }
    Schedule.Turn<Entrant> turn =
        (round, load, due) -> {
          StringBuilder line = new StringBuilder();
          for (Entrant entrant : due) {
            line.append(measure(entrant, load, cases.seconds(load, seconds), round));
          }
          say("round %d, %s:%s", round, load, line);
          saver.save(entrants.stream().map(entrant -> result(entrant, null, null)).toList());
        };
    if (!new Schedule(plan, count, System::nanoTime, begin).run(cases.all(), entrants, turn)) {
      note("the time limit has ended the added rounds");
    }
    for (Entrant entrant : entrants) {
      if (entrant.delays().overshot()) {
        note(entrant.name + " had longer delays than were asked for: the machine was too busy");
      }
    }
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

  /** Measures a round, and returns it in words. Round 0 does not count. */
  private String measure(Entrant entrant, LoadCase load, double seconds, int round)
      throws IOException, InterruptedException {
    boolean counts = round > 0;
    try {
      RunningSystem.Measured measured =
          counts
              ? counted(entrant, load, seconds, round)
              : filledRound(entrant, load, seconds, false);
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

  /** Repeats a round by its disturbance alone, so that a system's own slow rounds still count. */
  private RunningSystem.Measured counted(Entrant entrant, LoadCase load, double seconds, int round)
      throws IOException, InterruptedException {
    RunningSystem.Measured best = null;
    int attempts = 0;
    do {
      RunningSystem.Measured one = filledRound(entrant, load, seconds, true);
      entrant.samples.add(new Sample(round, one.result(), one.costs(), one.disturbance()));
      best = best == null || one.disturbance().isMilderThan(best.disturbance()) ? one : best;
    } while (plan.repeats(best.disturbance(), ++attempts, stealRetries));
    return best;
  }

  /** Checks the tables, and returns the results in the order in which the systems were given. */
  List<SystemResult> results(Scale scale) throws InterruptedException {
    List<SystemResult> all = new ArrayList<>();
    for (Entrant entrant : entrants) {
      all.add(result(entrant, compileSeconds(entrant), entrant.system.checkTpcc(scale)));
    }
    return all;
  }

  private static SystemResult result(
      Entrant entrant, @Nullable Double compileSeconds, @Nullable TpccResult tpcc) {
    List<CaseResult> results = new ArrayList<>();
    entrant.rounds.forEach((load, each) -> results.add(CaseResult.of(load, each)));
    List<CaseCost> costs = new ArrayList<>();
    entrant.costs.forEach((load, each) -> costs.add(CaseCost.of(load, each)));
    return new SystemResult(
        entrant.name.toString(),
        entrant.system.settings(),
        results,
        costs,
        entrant.delays(),
        entrant.warmUp,
        compileSeconds,
        entrant.disturbances,
        tpcc,
        entrant.samples);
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

  @SuppressWarnings("AnnotateFormatMethod")
  private void say(String format, Object... arguments) {
    progress.println(String.format(Locale.ROOT, format, arguments));
    progress.flush();
  }
}
