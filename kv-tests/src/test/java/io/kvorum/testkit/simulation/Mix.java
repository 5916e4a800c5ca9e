// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.testkit.history.Latin;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The workloads of a seed, each with a weight. */
final class Mix {

  /**
   * @param weights of which the seed draws one
   */
  record Kind(Class<? extends Workload> type, Function<Mix, Workload> maker, int... weights) {}

  static final List<Kind> KINDS =
      List.of(
          new Kind(Tallies.class, mix -> mix.tallies, 2, 6, 12),
          new Kind(Registers.class, mix -> new Registers(mix.load, "a/"), 0, 4, 12),
          new Kind(Registers.class, mix -> new Registers(mix.load, "z/"), 0, 0, 4),
          new Kind(Lists.class, mix -> new Lists(mix.load), 0, 4, 12),
          new Kind(Rows.class, mix -> new Rows(mix.load), 0, 2, 8),
          new Kind(Documents.class, mix -> new Documents(mix.load), 0, 4, 12),
          new Kind(Skews.class, mix -> new Skews(mix.load), 0, 3, 8),
          new Kind(Appends.class, mix -> new Appends(mix.load), 0, 3, 8),
          new Kind(Maps.class, mix -> new Maps(mix.load), 0, 1, 3),
          new Kind(Expiries.class, mix -> new Expiries(mix.load), 0, 1, 4),
          new Kind(Locks.class, mix -> new Locks(mix.load), 0, 2, 4),
          new Kind(Announcements.class, mix -> new Announcements(mix.load), 0, 1, 2),
          new Kind(Mirrors.class, mix -> new Mirrors(mix.load, mix.tallies), 0, 1, 3),
          new Kind(Sleepers.class, mix -> new Sleepers(mix.load), 0, 2),
          new Kind(Rosters.class, mix -> new Rosters(mix.load), 0, 2, 4),
          new Kind(LargeValues.class, mix -> new LargeValues(mix.load), 0, 2, 3),
          new Kind(Promises.class, mix -> mix.load.promises, 0, 1),
          new Kind(ReadBacks.class, mix -> mix.load.readBacks, 0, 1, 2),
          new Kind(Articles.class, mix -> new Articles(mix.load), 0, 2, 5),
          new Kind(Sweeps.class, mix -> new Sweeps(mix.load), 0, 0, 4),
          new Kind(Tables.class, mix -> new Tables(mix.load), 0, 0, 6),
          new Kind(Queues.class, mix -> new Queues(mix.load), 0, 0, 6));

  /** The name of the workload that each seed is to run alone, if any. */
  static final @Nullable String CHOSEN = System.getProperty("kvorum.simulation.workload");

  final List<Workload> all = new ArrayList<>();

  private final Load load;
  private final Tallies tallies;

  /** Each workload as often as its weight. */
  private final List<Workload> weighted = new ArrayList<>();

  /**
   * @param isAlone whether there is only one workload
   */
  Mix(Load load, boolean isAlone) {
    this.load = load;
    this.tallies = new Tallies(load);
    List<Kind> possible =
        KINDS.stream()
            .filter(kind -> !(load.maySplitAnywhere && kind.type == Registers.class))
            .filter(kind -> !(isAlone && kind.type == Sleepers.class))
            .toList();
    Kind drawn = isAlone ? possible.get(load.random.nextInt(possible.size())) : null;
    Kind alone = CHOSEN == null ? drawn : named(CHOSEN);
    for (Kind kind : isAlone ? KINDS : possible) {
      int weight = isAlone ? (kind.equals(alone) ? 1 : 0) : load.oneOf(kind.weights);
      if (weight > 0 || kind.type == ReadBacks.class) { // every seed makes their tour
        Workload workload = kind.maker.apply(this);
        all.add(workload);
        weighted.addAll(Collections.nCopies(weight, workload));
      }
    }
  }

  private static Kind named(String name) {
    return KINDS.stream()
        .filter(kind -> kind.type.getSimpleName().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("there is no workload " + name));
  }

  Workload any() {
    return weighted.get(load.random.nextInt(weighted.size()));
  }

  /** Often the tallies, whose two keys are the most contended and the most closely judged. */
  Workload forBurst() {
    return all.contains(tallies) && load.random.nextInt(5) < 2 ? tallies : any();
  }

  /** Rising. */
  List<byte[]> borders() {
    return Stream.concat(all.stream(), Stream.of(load.promises))
        .flatMap(workload -> workload.borders().stream())
        .sorted()
        .distinct()
        .map(Latin::bytes)
        .toList();
  }

  @Override
  public String toString() {
    return all.stream()
        .map(one -> one.getClass().getSimpleName() + " " + Collections.frequency(weighted, one))
        .toList()
        .toString();
  }
}
