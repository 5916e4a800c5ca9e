// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.testkit.powerloss.SlowDiskHosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into a running group, and repairs them. If a component does not recover in time,
 * an IllegalStateException names it. One thread.
 */
final class FaultMaker {

  /* The times within which writes resume after a replica is killed, and a leader is elected. */
  private static final long ACKNOWLEDGED_MILLIS = 1_000;
  private static final long ELECTED_MILLIS = 3_000;

  private static final long MAX_DELAY_MILLIS = 100;
  private static final String NO_ROOM = "reserve=" + (1L << 60);

  private final ProcessCluster cluster;
  private final RelayedHosts hosts;
  private final @Nullable SlowDiskHosts disks;
  private final Operator operator;
  private final Nodes nodes;
  private BooleanSupplier isOver = () -> false;

  /**
   * @param disks null if no step delays fsync
   */
  FaultMaker(
      ProcessCluster cluster,
      RelayedHosts hosts,
      @Nullable SlowDiskHosts disks,
      Operator operator) {
    this.cluster = cluster;
    this.hosts = hosts;
    this.disks = disks;
    this.operator = operator;
    this.nodes = operator.nodes();
  }

  /** Lets the exchange of all disks or hosts end early, after a node, once the time is over. */
  void endAt(long nanos) {
    isOver = () -> System.nanoTime() - nanos >= 0;
  }

  /** The target of the fault: a member, or the host of a future member. */
  String victim(Step step) throws InterruptedException {
    if (step.fault() == Fault.ADD) {
      return operator.spareHost();
    }
    List<String> ids = cluster.ids();
    return step.victim() < 0
        ? nodes.insist(cluster.awaitLeader(), "LEADER", Integer.toString(step.victim()))
        : ids.get(step.victim() % ids.size());
  }

  /** Injects the fault, and repairs it. */
  void make(Step step, String victim) throws IOException, InterruptedException {
    if (step.fault().needsWholeGroup() || step.lasts()) {
      nodes.awaitWhole();
    }
    int size = cluster.ids().size();
    Thread killer = new Thread(() -> killLeader(victim, step.millis() / 4), "kills the leader");
    if (step.killsLeader()) {
      killer.start();
    }
    switch (step.fault()) {
      case KILL -> {
        cluster.kill(victim);
        endure(step, victim);
        cluster.restart(victim);
      }
      case KILL_ALL -> {
        cluster.ids().forEach(cluster::kill);
        cluster.startAgain(cluster.ids());
        cluster.ids().forEach(cluster::awaitReady);
      }
      case PAUSE -> {
        cluster.pause(victim);
        endure(step, victim);
        cluster.resume(victim);
      }
      case RESTART -> {
        cluster.stop(victim);
        cluster.restart(victim);
      }
      case ISOLATE -> {
        hosts.isolate(victim);
        healAfter(step, victim);
      }
      case MUTE -> {
        cluster.others(victim).forEach(other -> hosts.cut(victim, other));
        healAfter(step, victim);
      }
      case DEAF -> {
        cluster.others(victim).forEach(other -> hosts.cut(other, victim));
        healAfter(step, victim);
      }
      case SLOW -> {
        hosts.slow(victim, 1 + step.millis() % MAX_DELAY_MILLIS);
        sleep(step);
        hosts.heal();
      }
      case FULL_DISK -> {
        cluster.restart(victim, NO_ROOM);
        offerLead(victim);
        endure(step, victim);
        cluster.restart(victim);
      }
      case LOSE_DIRECTORY -> {
        if (operator.isLoneFounder(victim)) {
          operator.exchangeDisk(victim); // the manual demands that the others run
        } else {
          loseMemory(victim, step, () -> Directories.delete(cluster.directory(victim)));
        }
      }
      case OLD_DIRECTORY -> putOlderDirectoryBack(victim, step);
      case ADD -> {
        if (step.killsLeader()) {
          operator.add(victim);
        } else {
          operator.addByCall(victim);
        }
      }
      case REMOVE -> operator.remove(victim);
      case REPLACE -> operator.replaceLost(victim, step.lasts());
      case MOVE -> operator.move(victim);
      case HANGING_DISK -> delayFsync(step, victim, Long.MAX_VALUE);
      case SLOW_DISK -> delayFsync(step, victim, Nodes.BRIEF.toMillis() + step.millis() / 4);
      case SILENCE -> {
        (step.lasts() ? cluster.ids() : List.of(victim)).forEach(hosts::silence);
        nodes.awaitWrites(cluster.ids());
      }
      case FLIP_BIT -> flipBit(victim, new Random(step.millis()));
      case TRANSFER -> nodes.insist(nodes.otherVoters(victim).get(0), "LEAD");
      case ROLLING_RESTART -> operator.restartInTurn();
      case NEW_DISKS, NEW_HOSTS -> exchangeAll(step.fault());
      case NEW_AUTHORITY -> {
        operator.changeAuthority();
        cluster.restart(victim); // only new connections use the new files
        nodes.awaitWrites(cluster.ids());
      }
      case ENABLE_TLS -> operator.enableTls();
      case MOVE_KEYS -> {
        List<String> accounts = Transfers.accounts();
        nodes.insist(
            victim,
            "MOVE-KEYS",
            accounts.get((int) (step.millis() % accounts.size())),
            ColdValue.KEY + "~");
      }
      case RESTORE -> {
        operator.restore(victim);
        operator.growTo(size);
      }
      case RECOVER -> {
        operator.recover(victim);
        operator.growTo(size);
      }
      case NEW_POD -> operator.replacePod(victim, grace(step), false);
      case NEW_VOLUME -> operator.replacePod(victim, Duration.ZERO, true);
      case SCALE -> operator.scale(grace(step));
    }
    killer.join();
  }

  /* A short grace period ends with SIGKILL while the node closes. */
  private static Duration grace(Step step) {
    return step.lasts() ? Pods.GRACE : Duration.ofMillis(step.millis() / 10);
  }

  private void exchangeAll(Fault fault) throws InterruptedException {
    for (String id : cluster.ids()) {
      if (fault == Fault.NEW_DISKS) {
        operator.exchangeDisk(id);
      } else {
        operator.exchangeHost(id, operator.spareHost());
      }
      if (isOver.getAsBoolean()) {
        return;
      }
    }
  }

  private void delayFsync(Step step, String id, long millis) throws InterruptedException {
    Objects.requireNonNull(disks).slow(id, millis);
    sleep(step);
    nodes.awaitWrites(cluster.others(id), Nodes.BRIEF); // shorter than one delayed fsync
    disks.heal();
  }

  /* A restart has cost the node its leadership. The node may refuse to lead again, or hand over. */
  private void offerLead(String id) {
    try {
      nodes.ask(id, Nodes.BRIEF, "LEAD");
    } catch (ReplicaProcessException e) {
      // Refused.
    }
  }

  /* The replica repairs the file by itself. If a read meets the damage first, the replica stops. */
  private void flipBit(String id, Random random) throws IOException, InterruptedException {
    Path directory = cluster.directory(id);
    nodes.insist(id, "CHECKPOINT");
    // The table files of checkpoints are complete, and most are links to the files of a store.
    List<Path> tables =
        Directories.files(directory, ".*[.]sst").stream()
            .filter(file -> directory.relativize(file).toString().contains("/sm/"))
            .toList();
    List<Path> files =
        random.nextInt(3) == 0 || tables.isEmpty() ? operator.cold().parts(directory) : tables;
    FlippedBit bit;
    try {
      bit = FlippedBit.in(files.get(random.nextInt(files.size())), random);
    } catch (NoSuchFileException e) { // a newer checkpoint has replaced the file
      bit = FlippedBit.in(operator.cold().parts(directory).get(0), random);
    }
    awaitRepair(id, bit);
  }

  private void awaitRepair(String id, FlippedBit bit) throws InterruptedException {
    nodes.awaitWrites(cluster.others(id));
    Patience.await(
        id + " finds " + bit,
        () ->
            hasStopped(id)
                || (!bit.isIn(cluster.directory(id)) && nodes.ask(id, "READY").isEmpty()));
    if (hasStopped(id)) {
      operator.exchangeDisk(id);
    }
  }

  private boolean hasStopped(String id) {
    return !nodes.ask(id, "STOPPED").isEmpty();
  }

  /* The voters must see a newer start of the replica: only they can detect the older copy. */
  private void putOlderDirectoryBack(String id, Step step) throws InterruptedException {
    Path directory = cluster.directory(id);
    Path copy = directory.resolveSibling(id + ".old");
    List<String> voters = nodes.otherVoters(id);
    cluster.kill(id);
    Directories.copy(directory, copy);
    cluster.restart(id);
    for (String other : voters) {
      Path seen = cluster.directory(other);
      Patience.await(other + " meets " + id, () -> Directories.hasMet(seen, id, directory));
    }
    loseMemory(
        id,
        step,
        () -> {
          Directories.delete(directory);
          Directories.copy(copy, directory);
          Directories.delete(copy);
        });
  }

  /*
   * The worst case: some replicas miss acknowledged writes. Then all replicas that hold those
   * writes are killed. This replica, which has lost the writes, forms a majority with the replicas
   * that missed them.
   */
  private void loseMemory(String id, Step step, Runnable loss) throws InterruptedException {
    String leader = cluster.awaitLeader();
    List<String> others = cluster.others(id);
    List<String> voters = nodes.otherVoters(id);
    List<String> behind =
        voters.stream().filter(other -> !other.equals(leader)).limit(voters.size() / 2).toList();
    behind.forEach(cluster::kill);
    sleep(step);
    TimeUnit.MILLISECONDS.sleep(ACKNOWLEDGED_MILLIS);
    cluster.ids().forEach(cluster::kill);
    loss.run();
    cluster.startAgain(behind);
    cluster.startAgain(List.of(id));
    behind.forEach(cluster::awaitReady);
    TimeUnit.MILLISECONDS.sleep(ELECTED_MILLIS);
    List<String> holders = new ArrayList<>(others);
    holders.removeAll(behind);
    cluster.startAgain(holders);
    cluster.ids().forEach(cluster::awaitReady);
  }

  /* A member that is about to leave is spared: it would be gone, not killed. */
  private void killLeader(String spared, long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      return;
    }
    String leader = cluster.awaitLeader();
    if (!leader.equals(spared)) {
      cluster.restart(leader);
    }
  }

  private void endure(Step step, String victim) throws InterruptedException {
    sleep(step);
    if (step.lasts()) {
      nodes.awaitWrites(cluster.others(victim));
    }
  }

  private void healAfter(Step step, String victim) throws InterruptedException {
    endure(step, victim);
    hosts.heal();
  }

  private static void sleep(Step step) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(step.millis());
  }
}
