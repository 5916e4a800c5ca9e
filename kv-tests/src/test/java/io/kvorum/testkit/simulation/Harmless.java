// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.observe.TimeObserver;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.world.SimNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * A scenario with harmless trouble only: slow links, callbacks that throw, errors that the host has
 * handled, and a missing minority. No node may stop, and a majority must stay ready.
 */
final class Harmless {

  static final String NOT_READY = "no majority is ready";
  static final String STOPPED = "has stopped for good";

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final long STEP_NANOS = MILLISECONDS.toNanos(500);

  /** For the election that follows the loss of a leader. */
  private static final long FAILOVER_NANOS = SECONDS.toNanos(8);

  /** A leadership transfer interrupts readiness for a moment, so one sample may miss it. */
  private static final int MAX_UNREADY_STEPS = 1;

  private final Kernel kernel;
  private final Random random;
  private final Deployment cluster;
  private final Map<Machine.Life, KvMirror<String, String>> mirrors = new LinkedHashMap<>();
  private int unreadySteps;

  private Harmless(Kernel kernel) {
    this.kernel = kernel;
    this.random = kernel.random();
    this.cluster = new Deployment(Shape.draw(random), new SimNetwork(kernel));
  }

  static void run(Kernel kernel) {
    new Harmless(kernel).run();
  }

  private void run() {
    kernel.note(cluster.shape.toString());
    Operator operator = new Operator(cluster);
    operator.setUp();
    cluster.awaitHealthy(PATIENCE);
    operator.configure();
    cluster.awaitHealthy(PATIENCE);
    cluster.machines.forEach(this::addCallbacks);
    watchFor(3);

    boolean overlap = random.nextBoolean();
    if (!overlap) {
      writeOverSlowLinks(cluster.any());
    }
    Machine missing = cluster.any();
    Runnable back = takeAway(missing);
    kernel.sleep(FAILOVER_NANOS);
    watchFor(30); // longer than a self-test
    if (overlap) {
      writeOverSlowLinks(anyBut(missing));
    }
    back.run();
    watchFor(5);
    cluster.awaitHealthy(PATIENCE);
    mirrors.forEach((life, mirror) -> life.process.execute(mirror::close));
    cluster.close();
  }

  private Machine anyBut(Machine excluded) {
    List<Machine> others = new ArrayList<>(cluster.machines);
    others.remove(excluded);
    return others.get(random.nextInt(others.size()));
  }

  private Runnable takeAway(Machine machine) {
    int way = random.nextInt(4);
    kernel.note("TROUBLE " + machine + " is missing, in way " + way);
    if (way == 0) {
      machine.crash(random.nextBoolean());
      return machine::start;
    } else if (way == 1) {
      return cluster.network.blockOutgoing(machine.name);
    }
    List<Runnable> mends = new ArrayList<>();
    for (Machine other : cluster.machines) {
      if (!other.equals(machine)) {
        mends.add(cluster.network.cut(other.name, machine.name));
        if (way == 2) {
          mends.add(cluster.network.cut(machine.name, other.name));
        }
      }
    }
    return () -> mends.forEach(Runnable::run);
  }

  private void writeOverSlowLinks(Machine writer) {
    int bytesPerMilli = random.nextInt(70, 120);
    byte[] value = new byte[bytesPerMilli * random.nextInt(18_000, 28_000)];
    kernel.note(
        "TROUBLE " + writer + " puts " + value.length + " bytes at " + bytesPerMilli + " kB/s");
    Runnable mend = cluster.network.throttle(bytesPerMilli);
    CompletableFuture<?> put =
        writer.call(node -> node.kv().withTimeout(PATIENCE).put(new byte[] {'v'}, value));
    while (!put.isDone()) {
      step();
    }
    var _ = put.join();
    mend.run();
    watchFor(2);
  }

  private void addCallbacks(Machine machine) {
    mirrors.put(
        Objects.requireNonNull(machine.life()),
        machine
            .call(node -> {
              node.addTimeObserver(
                  new TimeObserver() {
                    @Override
                    public void logFsynced(long nanos) {
                      throwAny();
                    }
                  });
              KvMirror<String, String> mirror = notes(node).mirror(100, PATIENCE);
              mirror.onChange((key, before, now) -> throwAny());
              return mirror;
            })
            .join());
  }

  private static KvMap<String, String> notes(KvNode node) {
    return node.kv().map("notes/", Codec.utf8(), Codec.utf8());
  }

  @SuppressWarnings("unchecked") // as Kotlin throws a checked exception
  private <T extends Throwable> boolean throwAny() throws T {
    String text = "of the application";
    throw (T)
        switch (random.nextInt(4)) {
          case 0 -> new IllegalStateException(text);
          case 1 -> new IOException(text);
          case 2 -> new StackOverflowError(text);
          default -> new OutOfMemoryError(text);
        };
  }

  private void watchFor(int seconds) {
    for (long end = kernel.nanos() + SECONDS.toNanos(seconds); kernel.nanos() < end; ) {
      step();
    }
  }

  /* The calls only give the guards work to watch. They may time out behind a long write. */
  private void step() {
    var _ =
        cluster
            .any()
            .call(node -> {
              switch (random.nextInt(6)) {
                case 0 -> SimulatedStart.exhaustHeap(node);
                case 1 -> node.kv().transactAsync(tx -> throwAny()).join();
                case 2 ->
                    node.groups()
                        .all()
                        .values()
                        .forEach(group -> group.kv().delete(new byte[] {'k'}));
                default -> notes(node).put(node.id(), Long.toString(kernel.nanos()));
              }
              return notes(node).get(node.id());
            });
    kernel.sleep(STEP_NANOS);
    judge();
  }

  private void judge() {
    List<String> unready = new ArrayList<>();
    for (Machine machine : cluster.machines) {
      HealthAnswer ready =
          machine.node() == null
              ? HealthAnswer.no("it does not run")
              : machine.call(Harmless::readyAndLive).join();
      if (!ready.isYes()) {
        unready.add(machine + ": " + ready.reason());
      }
    }
    unreadySteps = 2 * unready.size() < cluster.machines.size() ? 0 : unreadySteps + 1;
    if (unreadySteps > MAX_UNREADY_STEPS) {
      throw new AssertionError(NOT_READY + ": " + unready);
    }
  }

  private static HealthAnswer readyAndLive(KvNode node) {
    if (node.failure().isPresent()) {
      throw new AssertionError(node.id() + " " + STOPPED, node.failure().get());
    }
    return node.ready();
  }
}
