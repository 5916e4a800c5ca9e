// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static io.kvorum.testkit.simulation.GroupDays.GROUP;
import static io.kvorum.testkit.simulation.Load.SECOND;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Routes;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A scenario of all {@link GroupDays} and a retirement, in a cluster where most nodes have no
 * replica of the group. Each node and client has an idle watch, a mirror, a feed, idle workers and
 * a claim on a lock. After each event all of them must go on, or the watch and the claim must fail.
 */
final class GroupChanges {

  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final int EVENTS = 4;

  record Task(int number) {}

  private final Kernel kernel;
  private final Random random;
  private final Deployment cluster;
  private final Operator operator;
  private final Clients clients;
  private final Load load;
  private final Sleepers sleepers;
  private final Rosters rosters;
  private final List<Runnable> checks = new ArrayList<>();
  private int names;

  private GroupChanges(Kernel kernel) {
    this.kernel = kernel;
    this.random = kernel.random();
    int replicas = List.of(0, 0, 1, 3).get(Math.floorMod(kernel.seed(), 4));
    Shape shape =
        new Shape(
            replicas == 3 ? 6 : 4, replicas, 1, 0, 2, SyncMode.SYNC, 100, Duration.ofMinutes(5));
    this.cluster = new Deployment(shape, new SimNetwork(kernel));
    this.operator = new Operator(cluster);
    this.clients = new Clients(cluster, cluster.callers);
    this.load = new Load(kernel, cluster.callers, cluster.limits);
    this.sleepers = new Sleepers(load);
    this.rosters = new Rosters(load);
  }

  static void run(Kernel kernel) {
    new GroupChanges(kernel).run();
  }

  private void run() {
    kernel.note(cluster.shape.toString());
    operator.setUp();
    cluster.awaitHealthy(PATIENCE);
    operator.configure();
    operator.insist("routing", node -> node.groups().route(Routes.all(KvGroups.FIRST)));
    // The wide range of a sleeper may lie in both groups.
    KeyRange keys = KeyRange.of(Latin.bytes("idle/"), Latin.bytes("z"));
    operator.insist("moving keys", node -> node.groups().move(keys, GROUP, PATIENCE));
    KeyRange back = KeyRange.of(Latin.bytes("idle/m"), Latin.bytes("idle0"));
    operator.insist("moving keys", node -> node.groups().move(back, KvGroups.FIRST, PATIENCE));
    cluster.awaitHealthy(PATIENCE);
    GroupDays days = new GroupDays(cluster, operator, () -> everywhere(rosters::act));
    days.changeMembers();
    clients.start();
    load.mayLoseCommits();
    int first = random.nextInt(EVENTS);
    for (int i = 0; i < EVENTS; i++) {
      int event = first + i;
      goThrough(() -> days.run(event), random.nextBoolean());
    }
    goThrough(operator::retire, true);
    clients.stop();
    cluster.close();
  }

  private void goThrough(Runnable event, boolean isClientAway) {
    cluster.awaitHealthy(PATIENCE);
    everywhere(sleepers::act);
    everywhere(rosters::act);
    everywhere(this::work);
    CompletableFuture<Boolean> release = new CompletableFuture<>();
    everywhere(session -> claim(session, release));
    kernel.sleep(SECOND);
    List<Runnable> mends = new ArrayList<>();
    for (Machine machine : isClientAway ? cluster.machines : List.<Machine>of()) {
      mends.add(cluster.network.cut(clients.machines().get(0), machine.name));
      mends.add(cluster.network.cut(machine.name, clients.machines().get(0)));
    }
    event.run();
    kernel.sleep(5 * SECOND);
    cluster.network.reset(clients.machines().get(0)); // a cut only holds the messages back
    mends.forEach(Runnable::run);
    kernel.sleep(5 * SECOND);

    release.complete(true);
    load.judge(List.of(sleepers, rosters), cluster.insist("finding a node", node -> node.kv()));
    checks.forEach(Runnable::run);
    checks.clear();
  }

  /** Runs an action at each caller, and waits for all. An action may fail. */
  private void everywhere(Consumer<Session> action) {
    List.copyOf(cluster.callers.live()).stream()
        .map(caller -> attempt(new Session(load, caller, 0), action))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private CompletableFuture<Boolean> attempt(Session session, Consumer<Session> action) {
    return session
        .process()
        .spawn(
            "load",
            () -> {
              try {
                action.accept(session);
                return true;
              } catch (KvException e) {
                kernel.remark("an action has failed: " + e);
                return false;
              }
            });
  }

  /** The queue is the caller's own, so no other workers can hide a stall. */
  private void work(Session session) {
    WorkQueue<Task> queue = WorkQueue.builder("work-" + ++names, Task.class).open(session.kv());
    CompletableFuture<Task> ran = new CompletableFuture<>();
    Workers workers = queue.work(1, job -> ran.complete(job.payload()));
    checks.add(() -> {
      if (!session.isGone()) {
        if (!attempt(session, same -> queue.enqueue(new Task(1))).join()) {
          throw new AssertionError(session.name() + " cannot enqueue in a healthy cluster");
        }
        session.awaitFollower("a worker", LockKeys.ALL, ran::isDone);
      }
      session.process().execute(() -> workers.close(Duration.ZERO));
    });
  }

  /** One caller gets the lock before the event. The others wait, and get it in turn afterwards. */
  private void claim(Session session, CompletableFuture<Boolean> release) {
    Lease lease = session.openLease();
    CompletableFuture<Boolean> ended =
        attempt(
            session,
            same -> {
              try (var _ = lease.lock("one", PATIENCE)) {
                var _ = release.join();
              }
            });
    checks.add(() -> {
      session.awaitFollower("a claim", LockKeys.ALL, ended::isDone);
      session.process().execute(lease::close);
    });
  }
}
