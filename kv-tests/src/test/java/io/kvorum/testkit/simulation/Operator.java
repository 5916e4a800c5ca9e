// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.testkit.simulation.kernel.DiskFailure;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * What an operator does while faults strike. Any of these calls may fail or be broken off, but must
 * end. The cluster must come to rest afterwards by itself.
 */
final class Operator {

  private record Procedure(String name, Consumer<KvNode> steps) {}

  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final String RETIREMENT = "retiring a group";

  private final Kernel kernel = Kernel.current();
  private final Random random = kernel.random();
  private final Deployment deployment;
  private final Shape shape;
  private final List<byte[]> splitKeys;
  private final boolean balances;
  private final List<Procedure> procedures = new ArrayList<>();
  private final Set<String> drained = new TreeSet<>();
  private final List<CompletableFuture<?>> questions = new ArrayList<>();
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private boolean isFinishing;
  private boolean isRetiring;

  Operator(Deployment deployment) {
    this(deployment, List.of(), false);
  }

  /**
   * @param splitKeys where ranges may begin, rising
   * @param mayBalance whether they may begin elsewhere, too
   */
  Operator(Deployment deployment, List<byte[]> splitKeys, boolean mayBalance) {
    this.splitKeys = splitKeys;
    this.balances = mayBalance && deployment.shape.groups() > 0;
    this.deployment = deployment;
    this.shape = deployment.shape;

    add("transfer", true, this::transfer);
    add(
        "checkpoint",
        true,
        node ->
            anyGroup(node)
                .ifPresentOrElse(
                    group -> group.checkpoint(TIMEOUT), () -> node.checkpoint(TIMEOUT)));
    for (int i = 0; i < 4; i++) {
      add("move", shape.groups() > 0, node -> move(node, anyRange()));
    }
    add("balance", balances, Operator::balance);
    add("split", shape.groups() > 0, node -> node.groups().split(anyKey()));
    add("drain", shape.nodes() > shape.replicas() && shape.isPlaced(), this::drain);
    kernel.expect("procedure: " + RETIREMENT);
  }

  private void add(String name, boolean applies, Consumer<KvNode> steps) {
    kernel.expect("procedure: " + name);
    if (applies) {
      procedures.add(new Procedure(name, steps));
    }
  }

  /** Starts the cluster, and gives it its groups and routes. */
  void setUp() {
    for (int i = 0; i < shape.nodes(); i++) {
      var _ = deployment.add();
    }
    for (Machine machine : deployment.machines) {
      machine.start();
      kernel.sleep(MILLISECONDS.toNanos(random.nextInt(1_000)));
    }
  }

  /** Gives a cluster that has formed its settings, groups and routes. */
  void configure() {
    if (shape.isPlaced()) {
      insist(
          "setting the repair delay", node -> node.cluster().setRepairDelay(shape.repairDelay()));
      for (int i = 0; i < shape.nodes() && shape.zones() > 0; i++) {
        String zone = "zone-" + i % shape.zones();
        at(deployment.machines.get(i), node -> node.cluster().setZone(zone));
      }
    }
    for (String group : shape.groupNames()) {
      if (shape.isPlaced()) {
        insist("creating " + group, node -> node.cluster().createGroup(group, TIMEOUT));
      } else {
        deployment.machines.forEach(
            machine -> at(machine, node -> node.groups().add(group, deployment.members())));
      }
    }
  }

  /** Spreads the keys of the first group, of which some are written already. */
  void spread() {
    if (shape.groups() > 0) {
      insist("routing", node -> node.groups().route(Routes.all(KvGroups.FIRST)));
    }
    for (String group : shape.groupNames()) {
      for (int i = 0; i < 2; i++) {
        KeyRange range = anyRange();
        insist("moving keys to " + group, node -> node.groups().move(range, group, TIMEOUT));
      }
    }
  }

  static void at(Machine machine, Consumer<KvNode> call) {
    var _ =
        machine
            .call(node -> {
              call.accept(node);
              return true;
            })
            .join();
  }

  /** Moves a range to another group, and waits for that. */
  void move(KeyRange range) {
    insist("moving " + range, node -> move(node, range));
  }

  void insist(String what, Consumer<KvNode> call) {
    kernel.note("OPERATOR " + what);
    boolean _ =
        deployment.insist(
            what,
            node -> {
              call.accept(node);
              return true;
            });
  }

  /** Begins a procedure at some node, unless one is under way. */
  void begin() {
    begin(procedures.get(random.nextInt(procedures.size())));
  }

  private void begin(Procedure procedure) {
    if (!running.isDone()) {
      return;
    }
    Machine machine = deployment.any();
    kernel.note("OPERATOR " + procedure.name + " at " + machine);
    running =
        machine
            .call(node -> {
              procedure.steps.accept(node);
              kernel.count("procedure: " + procedure.name);
              return true;
            })
            .exceptionally(error -> {
              Throwable cause = CompletionCause.of(error);
              kernel.remark("OPERATOR " + procedure.name + " has failed: " + cause);
              if (!(cause instanceof KvException
                  || cause instanceof InvalidArgumentException
                  || DiskFailure.isBehind(cause))) {
                kernel.fail(cause);
              }
              return false;
            });
  }

  /** Waits for the procedure and the questions under way, and takes back the marks of drains. */
  void finish() {
    var _ = running.join();
    isFinishing = true;
    while (!questions.isEmpty()) { // the end of a fault may add one meanwhile
      var _ = questions.remove(0).join();
    }
    isFinishing = false;

    for (String marked : drained) {
      insist("undraining " + marked, node -> node.cluster().undrain(marked));
    }
    drained.clear();
  }

  private Optional<KvGroup> anyGroup(KvNode node) {
    List<KvGroup> groups = List.copyOf(node.groups().all().values());
    int drawn = random.nextInt(groups.size() + 1);
    return drawn == groups.size() ? Optional.empty() : Optional.of(groups.get(drawn));
  }

  private void transfer(KvNode node) {
    String to = deployment.any().id;
    anyGroup(node)
        .ifPresentOrElse(
            group -> group.transferLeadership(to, TIMEOUT),
            () -> node.transferLeadership(to, TIMEOUT));
  }

  private byte[] anyKey() {
    return splitKeys.get(random.nextInt(splitKeys.size()));
  }

  private KeyRange anyRange() {
    int from = random.nextInt(splitKeys.size() - 1);
    int to = random.nextBoolean() ? from + 1 : random.nextInt(from + 1, splitKeys.size());
    return KeyRange.of(splitKeys.get(from), splitKeys.get(to));
  }

  private void move(KvNode node, KeyRange range) {
    List<String> targets = new ArrayList<>(shape.groupNames());
    targets.add(KvGroups.FIRST);
    node.groups().routes().ifPresent(routes -> targets.remove(routes.parts(range).get(0).group()));
    node.groups().move(range, targets.get(random.nextInt(targets.size())), TIMEOUT);
  }

  /**
   * Moves the keys between two neighbours of these to another group, or else balances or moves a
   * leader. Waits for that, and a moment longer.
   */
  void stir(List<byte[]> borders) {
    int from = random.nextInt(borders.size() - 1);
    KeyRange range = KeyRange.of(borders.get(from), borders.get(from + 1));
    if (balances && random.nextInt(4) == 0) {
      begin(new Procedure("balance", Operator::balance));
    } else if (shape.groups() > 0 && random.nextInt(5) > 0) {
      begin(new Procedure("move", node -> move(node, range)));
    } else if (random.nextInt(3) == 0) {
      begin(new Procedure("transfer", this::transfer));
    }
    var _ = running.join();
    kernel.sleep(MILLISECONDS.toNanos(random.nextInt(1, 200)));
  }

  private static void balance(KvNode node) {
    node.groups().balance(TIMEOUT);
  }

  /** Begins to move all keys to the first group, and to retire another. */
  void beginToRetire() {
    isRetiring = true;
    begin(new Procedure(RETIREMENT, Operator::retire));
  }

  /** Completes that. */
  void retire() {
    insist(RETIREMENT, Operator::retire);
  }

  private static void retire(KvNode node) {
    node.groups().move(KeyRange.all(), KvGroups.FIRST, TIMEOUT);
    node.groups().retire("g1", TIMEOUT);
  }

  private void drain(KvNode node) {
    String id = deployment.any().id;
    drained.add(id);
    try {
      node.cluster().drain(id, TIMEOUT);
    } finally {
      node.cluster().undrain(id);
    }
  }

  /**
   * Asks a node which nodes can be stopped, as soon as it has started and twice more, as a script
   * polls. Fails the seed if an answer would cost a quorum. Does not wait.
   */
  void askWhatCanStop(Machine asked) {
    if (shape.isPlaced()) {
      questions.add(
          kernel
              .process("world")
              .spawn(
                  "question",
                  () -> {
                    await(() -> asked.node() != null);
                    checkWhatCanStop(asked);
                    for (int i = 0; i < 2 && !isFinishing; i++) {
                      kernel.sleep(MILLISECONDS.toNanos(random.nextInt(1_000)));
                      checkWhatCanStop(asked);
                    }

                    return true;
                  })
              .whenComplete((done, error) -> Optional.ofNullable(error).ifPresent(kernel::fail)));
    }
  }

  private void checkWhatCanStop(Machine asked) {
    Set<String> up = running();
    Map<String, Integer> lives = new TreeMap<>();
    deployment.machines.forEach(machine -> lives.put(machine.id, machine.lives()));
    Map<String, Set<String>> before = deployment.ledger.voters();
    CompletableFuture<List<String>> answer =
        asked.call(Operator::stoppable).exceptionally(noAnswer -> List.of());
    await(answer::isDone);
    deployment.machines.stream()
        .filter(machine -> machine.lives() != lives.getOrDefault(machine.id, 0))
        .forEach(machine -> up.add(machine.id));
    Map<String, Set<String>> after = deployment.ledger.voters();
    after.keySet().removeIf(group -> isRetiring && group.endsWith("/g1"));
    for (String node : answer.getNow(List.of())) {
      kernel.count("procedure: can_stop says yes");
      before.forEach((group, voters) -> {
        if (voters.equals(after.get(group))
            && hasMajority(voters, up, "")
            && !hasMajority(voters, up, node)) {
          throw new AssertionError(
              String.format(
                  Locale.ROOT,
                  "%s says that %s can be stopped, but %s has the voters %s, and only %s run",
                  asked,
                  node,
                  group,
                  voters,
                  up));
        }
      });
    }
  }

  /* For four seconds at most. */
  private void await(BooleanSupplier condition) {
    for (int i = 0; i < 80 && !condition.getAsBoolean(); i++) {
      kernel.sleep(MILLISECONDS.toNanos(50));
    }
  }

  private static List<String> stoppable(KvNode node) {
    ClusterStatus status = node.cluster().status();
    return status.nodes().stream().map(ClusterStatus.Node::id).filter(status::canStop).toList();
  }

  private Set<String> running() {
    return deployment.machines.stream()
        .filter(Machine::seemsToRun)
        .map(machine -> machine.id)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean hasMajority(Set<String> voters, Set<String> up, String without) {
    return voters.stream().filter(voter -> up.contains(voter) && !voter.equals(without)).count()
        > voters.size() / 2;
  }
}
