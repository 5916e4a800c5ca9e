// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.MvccStore;
import io.kvorum.raft.ReplicaCheck;
import io.kvorum.testkit.history.History;
import io.kvorum.testkit.history.HistoryChecker;
import io.kvorum.testkit.history.HistoryFile;
import io.kvorum.testkit.history.Verdict;
import io.kvorum.testkit.powerloss.SlowDiskHosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a workload on a group of replicas, injects faults, and checks the results, as the package
 * documentation describes. Needs Linux.
 *
 * <pre>{@code
 * Set<Fault> faults = EnumSet.range(Fault.KILL, Fault.MOVE);
 * ChaosOptions options = new ChaosOptions(folder, time, seed, 300, faults); // calls a second
 * ChaosReport report = Chaos.run(options, System.out::println);
 * report.lines().forEach(System.out::println);
 * }</pre>
 */
public final class Chaos {

  private static final int FAULTS_A_ROUND = 4;
  private static final int HOSTS = 7;

  /** With placement: six nodes can be replaced by hosts with new names. */
  static final int MAX_HOSTS = 12;

  static final int REPLICAS = 3;
  private static final long CALM_MILLIS = 500;

  /**
   * The settings of the replicas: faults are soon detected, checkpoints are often taken, and old
   * versions are soon deleted. Starts, copies and hashes read all data of a replica.
   */
  static final List<String> SETTINGS =
      List.of(
          "election=800-1600",
          "budget=" + (384 << 20),
          "checkpoint=" + (8 << 20),
          "retention=" + TimeUnit.MINUTES.toMillis(5));

  private final ChaosOptions options;
  private final ChaosSetup setup;
  private final int replicas;
  private final String program;
  private final Iterator<Step> plan;
  private final Consumer<String> progress;
  private final Past past = new Past();
  private final Pauses pauses = new Pauses();
  private final Map<String, Integer> faults = new TreeMap<>();
  private final Map<Fault, Long> pauseMillis = new EnumMap<>(Fault.class);
  private long calls;
  private int histories;
  private int undecided;
  private long memory;
  private int largeValues;
  private int guardedWrites;

  /**
   * @param replicas the initial size of the group
   * @param program main class of the replicas
   */
  Chaos(
      ChaosOptions options,
      ChaosSetup setup,
      int replicas,
      String program,
      Iterator<Step> plan,
      Consumer<String> progress) {
    this.options = options;
    this.setup = setup;
    this.replicas = replicas;
    this.program = program;
    this.plan = plan;
    this.progress = progress;
  }

  /**
   * Injects faults into one group with a fixed list of members, without TLS or backups, until the
   * time is over or a promise is broken.
   *
   * @param progress receives one line for each fault
   */
  public static ChaosReport run(ChaosOptions options, Consumer<String> progress) {
    return run(options, ChaosSetup.PLAIN, progress);
  }

  /**
   * As {@link #run(ChaosOptions, Consumer)}, for any setup. Backups are kept throughout, and
   * restored at the end. Faults that this setup or this machine does not allow are left out, and
   * {@code progress} receives a line that says so.
   *
   * @throws InvalidArgumentException if no fault is left; nothing was started
   */
  public static ChaosReport run(ChaosOptions options, ChaosSetup setup, Consumer<String> progress) {
    Set<Fault> possible = EnumSet.noneOf(Fault.class);
    List<String> leftOut = new ArrayList<>();
    for (Fault fault : EnumSet.copyOf(options.faults())) {
      setup
          .obstacle(fault)
          .ifPresentOrElse(
              why -> leftOut.add("\"" + fault + "\" is left out: " + why),
              () -> possible.add(fault));
    }
    if (possible.isEmpty()) {
      throw new InvalidArgumentException(
          "none of the faults can be injected: " + String.join("; ", leftOut));
    }
    progress.accept("setup: " + setup);
    if (setup.hasLocalReads()) {
      progress.accept("the replicas use local reads");
    }
    leftOut.forEach(progress);
    FaultPlan plan = new FaultPlan(options.seed(), REPLICAS, possible);
    return new Chaos(options, setup, REPLICAS, ChaosReplica.class.getName(), plan, progress).run();
  }

  ChaosReport run() {
    String problem;
    Path folder = options.folder().resolve("hosts");
    boolean delaysFsync =
        options.faults().stream().anyMatch(Fault::delaysFsync)
            && SlowDiskHosts.unavailable().isEmpty();
    try (RelayedHosts hosts =
            setup.isPlaced()
                ? RelayedHosts.createService(folder, MAX_HOSTS)
                : RelayedHosts.create(folder, HOSTS);
        SlowDiskHosts disks = delaysFsync ? SlowDiskHosts.create(folder, hosts) : null;
        ProcessCluster cluster =
            ProcessCluster.start(
                options.folder(), disks == null ? hosts : disks, 0, program, setup.settings())) {
      Operator operator = new Operator(cluster, hosts, setup);
      problem = harm(cluster, operator, new FaultMaker(cluster, hosts, disks, operator));
    }
    return new ChaosReport(
        options.seed(),
        faults,
        calls,
        histories,
        undecided,
        pauses.longestMillis(),
        pauses.longestFault(),
        memory,
        Optional.ofNullable(problem));
  }

  /** The longest pause of writes during each kind of fault, or in the fault-free time before it. */
  Map<Fault, Long> pauseMillis() {
    return new EnumMap<>(pauseMillis);
  }

  /** How many large values the judged rounds have written. */
  int largeValues() {
    return largeValues;
  }

  /** How many writes the judged rounds have made under a contended lock. */
  int guardedWrites() {
    return guardedWrites;
  }

  private @Nullable String harm(ProcessCluster cluster, Operator operator, FaultMaker maker) {
    Nodes nodes = operator.nodes();
    try {
      operator.found(replicas);
      nodes.awaitWhole();
      long end = System.nanoTime() + options.time().toNanos(); // however long the start took
      maker.endAt(end);
      for (int number = 1;
          number == 1 || (plan.hasNext() && System.nanoTime() - end < 0);
          number++) {
        Step last = round(cluster, operator, maker, number, end);
        if (last != null) {
          make(maker, last);
          nodes.awaitWhole();
          past.check(
              "the new cluster", cluster.kv(cluster.awaitLeader(), Round.CALM), MvccStore.LATEST);
        }
        if (setup.keepsBackups()) {
          operator.backups().catchUp();
          operator.backups().prune();
        }
      }
      for (String id : cluster.ids()) {
        ColdValue.check(id, nodes.insist(id, "CHECK-LARGE", ColdValue.WORDS));
      }
      close(cluster);
      if (setup.keepsBackups()) {
        long moment =
            new Restores(operator.backups(), setup.isSharded(), past, new Random(options.seed()))
                .judge();
        progress.accept("backups: commit " + moment + " and the newest state restore");
      }
      return null;
    } catch (AssertionError | IOException | RuntimeException e) {
      if (setup.isPlaced()) {
        cluster.ids().forEach(id -> progress.accept(id + ": " + nodes.describe(id)));
      }
      return String.valueOf(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "interrupted";
    }
  }

  /* Returns the step that has ended the round, if a step needs the clients to stop. */
  private @Nullable Step round(
      ProcessCluster cluster, Operator operator, FaultMaker maker, int number, long end)
      throws IOException, InterruptedException {
    Step last = null;
    try (Round round =
        new Round(
            cluster, number, options.seed(), options.callsPerSecond(), pauses, setup.isSharded())) {
      History history;
      try {
        round.begin();
        if (setup.hasLocalReads()) {
          round.addLeaseReader();
        }
        if (setup.keepsBackups()) {
          round.add(operator.backups());
        }
        for (int i = 0; i < FAULTS_A_ROUND && plan.hasNext() && !round.isBroken(); i++) {
          TimeUnit.MILLISECONDS.sleep(CALM_MILLIS);
          if (System.nanoTime() - end < 0) {
            Step step = plan.next();
            if (step.fault().endsCluster()) {
              last = step;
              break;
            }
            make(maker, step);
          }
        }
        operator.nodes().awaitWhole();
        history = round.end();
      } catch (AssertionError | RuntimeException e) {
        keep(round.soFar(), number);
        throw e;
      }
      judge(history, number);
      past.add(history);
      largeValues += round.largeValues();
      guardedWrites += round.guardedWrites();
    }
    for (String id : cluster.ids()) {
      memory = Math.max(memory, cluster.process(id).mostMemoryBytes());
    }
    return last;
  }

  private void make(FaultMaker maker, Step step) throws IOException, InterruptedException {
    String victim = maker.victim(step);
    int _ = faults.merge(step.fault().toString(), 1, Integer::sum);
    String words =
        victim + " " + step.fault() + (step.killsLeader() ? ", and the leader killed" : "");
    pauses.begins(words);
    long start = System.nanoTime();
    try {
      maker.make(step, victim);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(words + ": " + e.getMessage(), e);
    }
    pauses.begins(Pauses.NOTHING);
    progress.accept(
        String.format(Locale.ROOT, "%s (%.1f s)", words, (System.nanoTime() - start) / 1e9));
    Pauses.Pause pause = pauses.takeRecent();
    pauseMillis.merge(step.fault(), pause.millis(), Math::max);
    if (setup.isPlaced()) {
      boolean isOwn = pause.fault().equals(words) || pause.fault().equals(Pauses.NOTHING);
      progress.accept(
          "  writes paused for "
              + pause.millis()
              + " ms at most"
              + (isOwn ? "" : ", since " + pause.fault()));
    }
  }

  private void judge(History history, int number) {
    Verdict verdict = HistoryChecker.check(history);
    calls += history.operations().size();
    histories++;
    if (verdict instanceof Verdict.Violation violation) {
      Path file = keep(history, number);
      throw new AssertionError(
          "the history in " + file + " violates the store's guarantees: " + violation);
    } else if (verdict instanceof Verdict.Undecided) {
      undecided++;
    }
    progress.accept("round " + number + ": " + history.operations().size() + " calls are sound");
  }

  private Path keep(History history, int number) {
    Path file = options.folder().resolve("history-" + number + ".txt");
    try {
      HistoryFile.write(history, file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return file;
  }

  /** Closes the replicas cleanly, to reveal leaked handles and damaged files. */
  static void close(ProcessCluster cluster) {
    for (String id : cluster.ids()) {
      cluster.stop(id);
      int code = cluster.process(id).exitCode();
      if (code != 0) {
        throw new AssertionError(
            id
                + (code == ChaosReplica.LEAKS
                    ? " has not released all native handles"
                    : " ended with exit code " + code));
      }
      for (ReplicaCheck.Part part : ReplicaCheck.check(cluster.directory(id))) {
        // A missing blob of a large value is no problem: it is still being sent to this replica.
        if (part.report().problems().stream().anyMatch(problem -> !problem.contains("missing"))) {
          throw new AssertionError(part.path() + " is broken: " + part.report().problems());
        }
      }
    }
  }
}
