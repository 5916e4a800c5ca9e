// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.errors;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The child of {@link ErrorsTest}: three nodes under load, and one error in each round. After it a
 * live node must serve, and a stopped node must name the error. Stopped nodes are started again,
 * and no acknowledged write may be missing.
 */
public final class StruckCluster {

  /** The exit status if a stopped node needs a new process. */
  static final int RESTART = 3;

  /** A part of a thread's name, and about how many methods one turn of its work enters. */
  record Victim(String thread, int points) {}

  static final List<Victim> VICTIMS =
      List.of(
          new Victim("caller-put", 1_500),
          new Victim("caller-get", 500),
          new Victim("caller-transaction", 2_000),
          new Victim("caller-async", 1_000),
          new Victim("-timer", 1_000),
          new Victim("-upkeep", 500),
          new Victim("-heartbeats", 100),
          new Victim("-watchdog", 5),
          new Victim("-callback", 5),
          new Victim("-read", 50),
          new Victim("-raft", 100),
          new Victim("kvorum-timeouts", 20),
          new Victim("kvorum-apply", 500),
          new Victim("kvorum-checkpoint", 200),
          new Victim("SegmentedRaftLogWorker", 300),
          new Victim("StateMachineUpdater", 1_000),
          new Victim("LeaderStateImpl", 100),
          new Victim("FollowerState", 30),
          new Victim("LeaderElection", 500),
          new Victim("grpc-default-worker", 2_000),
          new Victim("grpc-default-executor", 1_000),
          new Victim(Injector.NEW_THREAD, 10));

  private static final Duration CALL = Duration.ofSeconds(3);
  private static final byte[] KEY = {'k'};

  private final LocalCluster cluster;
  private final AtomicLong acknowledged = new AtomicLong();
  private String lastRefusal = "";

  private StruckCluster(LocalCluster cluster) {
    this.cluster = cluster;
  }

  /**
   * Arguments: the folder, the ports, the number of rounds, and a seed unless the heap is filled. A
   * further argument names the only thread to strike.
   */
  public static void main(String[] arguments) {
    try {
      Path folder = Path.of(arguments[0]);
      List<Integer> ports = Stream.of(arguments[1].split(",", -1)).map(Integer::valueOf).toList();
      new StruckCluster(
              LocalCluster.reopen(
                  folder,
                  ports,
                  node ->
                      node.requestTimeout(CALL)
                          .electionTimeout(Duration.ofMillis(500), Duration.ofSeconds(1))))
          .run(
              folder.resolve("rounds"),
              Integer.parseInt(arguments[2]),
              arguments.length > 3 ? Long.valueOf(arguments[3]) : null,
              arguments.length > 4 ? List.of(new Victim(arguments[4], 10)) : VICTIMS);
      Runtime.getRuntime().halt(0);
    } catch (Throwable e) {
      Thread.getAllStackTraces()
          .forEach((thread, stack) -> System.err.println(thread + " " + List.of(stack)));
      e.printStackTrace();
    } finally {
      Runtime.getRuntime().halt(1);
    }
  }

  /* The journal has a line for each round: the acknowledged count, and what has happened. */
  private void run(Path journal, int rounds, @Nullable Long seed, List<Victim> victims)
      throws Exception {
    List<String> lines = new ArrayList<>(Files.readAllLines(journal));
    lines.forEach(line -> acknowledged.set(Long.parseLong(line.substring(0, line.indexOf(' ')))));
    load("put", kv -> kv.put(KEY, new byte[200]));
    load("get", kv -> kv.get(KEY));
    load(
        "async",
        kv -> {
          var _ = kv.getAsync(KEY).thenCompose(value -> kv.putAsync(KEY, KEY));
        });
    load(
        "scan", // a cached value needs no thread that reads
        kv -> {
          var _ = kv.scanAsync(KeyRange.prefix(KEY), 1);
        });
    load(
        "transaction",
        kv ->
            kv.transact(tx -> {
              tx.put(new byte[] {'t'}, Objects.requireNonNullElse(tx.get(new byte[] {'t'}), KEY));
              return true;
            }));
    heal();
    for (int round = lines.size(); round < rounds; round++) {
      String blow =
          seed == null
              ? fillHeap()
              : inject(
                  victims.get(round % victims.size()), new SplittableRandom(seed * 1_000 + round));
      until("the live nodes serve", () -> stopped().size() > 1 || liveNodesServe());
      lines.add(
          acknowledged
              + " "
              + blow
              + ", stopped: "
              + stopped().stream().map(node -> node.live().reason()).toList());
      Files.write(journal, lines);
      heal();
    }
  }

  private static String fillHeap() {
    Object[] rows = {};
    for (int bytes : new int[] {256 * 1024, 1_000}) { // the large rows only save time
      try {
        while (true) {
          rows = new Object[] {rows, new byte[bytes]};
        }
      } catch (OutOfMemoryError e) {
        // the request fails, and lets go of its rows after the last size
      }
    }
    return rows.length > 0 ? "full heap" : "";
  }

  private String inject(Victim victim, SplittableRandom random) throws InterruptedException {
    Injector.arm(victim.thread(), 1 + random.nextInt(victim.points()));
    AtomicInteger polls = new AtomicInteger();
    until(
        "the error strikes " + victim,
        () -> {
          if (polls.incrementAndGet() % 10 == 0) { // some threads work only for these
            KvNode node = cluster.running().get(random.nextInt(3));
            asRequest(() -> node.transferLeadership(node.id(), CALL));
            asRequest(() -> node.checkpoint(CALL));
          }
          if (victim.thread().equals(Injector.ACCEPTS)) {
            cluster.ports().forEach(StruckCluster::connect);
          }
          return Injector.hasStruck();
        });
    // Such a node serves until the next election, or until another node must connect again.
    if (List.of(Injector.HEARS, Injector.ACCEPTS).contains(victim.thread())) {
      until("the struck node stops", () -> !stopped().isEmpty());
    }
    return victim.thread();
  }

  private static void connect(int port) {
    try {
      new Socket(InetAddress.getLoopbackAddress(), port).close();
    } catch (IOException e) {
      // the error has closed the port
    }
  }

  private void load(String name, Consumer<ReplicatedKv> call) {
    Runnable calls =
        () -> cluster.running().forEach(node -> asRequest(() -> call.accept(node.kv())));
    new Thread(
            () -> {
              while (true) {
                LockSupport.parkNanos(100_000_000);
                asRequest(calls);
              }
            },
            "caller-" + name)
        .start();
  }

  private static void asRequest(Runnable request) {
    try {
      request.run();
    } catch (Throwable e) {
      // as in a web server: this request has failed, and the next one comes
    }
  }

  private List<KvNode> stopped() {
    return cluster.running().stream().filter(node -> !node.live().isYes()).toList();
  }

  private boolean liveNodesServe() {
    for (KvNode node : cluster.running()) {
      if (node.live().isYes()) {
        long count = node.kv().counter("count").increment();
        if (count <= acknowledged.getAndSet(count) || node.kv().counter("count").get() < count) {
          throw new AssertionError(node.id() + " misses an acknowledged write");
        }
      }
    }
    return true;
  }

  private void heal() throws InterruptedException {
    until(
        "all nodes serve",
        () -> {
          stopped().forEach(this::restart);
          return liveNodesServe()
              && cluster.running().stream().allMatch(node -> node.ready().isYes());
        });
  }

  /* Within this process if that works, because a new one costs seconds. */
  private void restart(KvNode node) {
    String reason = node.live().reason();
    if (!reason.matches("(?s).*(OutOfMemoryError|an error has ended).*")
        || reason.contains(" away")) {
      throw new AssertionError("not the true reason: " + reason, node.failure().orElse(null));
    }
    boolean runs =
        !reason.contains("network thread")
            && CompletableFuture.runAsync(() -> cluster.restart(node.id()))
                .orTimeout(15, TimeUnit.SECONDS)
                .handle((nothing, error) -> error == null)
                .join();
    if (!runs) {
      Runtime.getRuntime().halt(RESTART);
    }
  }

  /* A call that waits for a lock of Ratis which the error has left locked never returns. */
  private boolean holds(BooleanSupplier condition) throws InterruptedException {
    FutureTask<Boolean> check = new FutureTask<>(condition::getAsBoolean);
    new Thread(check, "check").start();
    try {
      return check.get(1, TimeUnit.MINUTES);
    } catch (TimeoutException e) {
      if (stopped().isEmpty()) {
        throw new AssertionError("a call hangs, though all nodes are live", e);
      }
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof KvException refusal)) {
        throw new AssertionError(e);
      }
      lastRefusal = refusal.toString();
    }
    return false;
  }

  private void until(String what, BooleanSupplier condition) throws InterruptedException {
    for (long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        end - System.nanoTime() > 0;
        Thread.sleep(100)) {
      if (holds(condition)) {
        return;
      }
    }
    throw new AssertionError(
        "not true: "
            + what
            + "; "
            + lastRefusal
            + "; ready: "
            + cluster.running().stream().map(KvNode::ready).toList());
  }
}
