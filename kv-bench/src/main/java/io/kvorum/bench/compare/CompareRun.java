// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.delay.Held;
import io.kvorum.bench.driver.BlockDevice;
import io.kvorum.bench.driver.CaseResult;
import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Measures every case on every system that is up, in turns, and records the costs. */
final class CompareRun {

  private final Map<String, RunningSystem> systems;
  private final List<LoadCase> cases;
  private final List<String> notes;
  private final PrintWriter progress;
  private final BlockDevice device;
  private final Map<String, Map<LoadCase, List<RoundResult>>> rounds = new LinkedHashMap<>();
  private final Map<String, Map<LoadCase, List<Map<Cost, Double>>>> costs = new LinkedHashMap<>();
  private final Map<String, Held> packets = new HashMap<>();
  private final Map<String, Held> fsyncs = new HashMap<>();

  /**
   * A run.
   *
   * @param systems the systems that are up, by name
   * @param device the device that the systems write to
   * @param notes to which sentences about failures are added
   */
  CompareRun(
      Map<String, RunningSystem> systems,
      List<LoadCase> cases,
      BlockDevice device,
      List<String> notes,
      PrintWriter progress) {
    this.systems = systems;
    this.cases = cases;
    this.device = device;
    this.notes = notes;
    this.progress = progress;
    for (String name : systems.keySet()) {
      rounds.put(name, new LinkedHashMap<>());
      costs.put(name, new LinkedHashMap<>());
    }
  }

  void warmUp(double seconds) throws IOException, InterruptedException {
    for (LoadCase load : cases) {
      for (String name : systems.keySet()) {
        measure(name, load, seconds, false);
      }
    }
  }

  void measure(int count, double seconds) throws IOException, InterruptedException {
    List<String> order = new ArrayList<>(systems.keySet());
    for (int round = 1; round <= count; round++) {
      for (LoadCase load : cases) {
        StringBuilder line = new StringBuilder();
        for (String name : order) {
          line.append(measure(name, load, seconds, true));
        }
        say("round %d, %s:%s", round, load, line);
      }
      Collections.rotate(order, -1);
    }
    systems.forEach(
        (name, system) -> {
          if (delays(name, system).overshot()) {
            note(name + " had longer delays than were asked for: the machine was too busy");
          }
        });
  }

  private MeasuredDelays delays(String name, RunningSystem system) {
    return system.delays(
        packets.getOrDefault(name, Held.NOTHING), fsyncs.getOrDefault(name, Held.NOTHING));
  }

  private String measure(String name, LoadCase load, double seconds, boolean counts)
      throws IOException, InterruptedException {
    RunningSystem system = systems.get(name);
    if (system == null || !system.isAlive() || !system.offers(load)) {
      return "";
    }
    if (system.cannotSpread(load)) {
      note(name + " is left out where callers are at all replicas: only its leader takes requests");
      return "";
    }
    try {
      boolean counted = counts && load.workload().writes();
      Long before = counted ? device.settledBytes() : null;
      RunningSystem.Measured measured = system.round(load, seconds);
      RoundResult result = measured.result();
      Long after = counted ? device.settledBytes() : null;
      if (result.firstError() != null) {
        note(name + ", " + load + ": some requests failed, such as " + result.firstError());
      }
      if (counts) {
        if (before != null && after != null && result.operations() > 0) {
          measured.costs().put(Cost.DISK, (double) (after - before) / result.operations());
        }
        of(rounds, name, load).add(result);
        of(costs, name, load).add(measured.costs());
        packets.merge(name, measured.packets(), Held::plus);
        fsyncs.merge(name, measured.fsyncs(), Held::plus);
      }
      return String.format(Locale.ROOT, " %s %,.0f", name, result.perSecond());
    } catch (LoadFailedException e) {
      note(name + ", " + load + ": a round could not be measured: " + e.getMessage());
      return " " + name + " failed";
    }
  }

  private static <T> List<T> of(
      Map<String, Map<LoadCase, List<T>>> all, String name, LoadCase load) {
    return all.getOrDefault(name, Map.of()).computeIfAbsent(load, l -> new ArrayList<>());
  }

  /** In the order in which the systems were given. */
  List<SystemResult> results() {
    List<SystemResult> all = new ArrayList<>();
    systems.forEach(
        (name, system) -> {
          List<CaseResult> results = new ArrayList<>();
          rounds
              .getOrDefault(name, Map.of())
              .forEach((load, each) -> results.add(CaseResult.of(load, each)));
          List<CaseCost> caseCosts = new ArrayList<>();
          costs
              .getOrDefault(name, Map.of())
              .forEach((load, each) -> caseCosts.add(CaseCost.of(load, each)));
          all.add(
              new SystemResult(name, system.settings(), results, caseCosts, delays(name, system)));
        });
    return all;
  }

  private void note(String sentence) {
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
