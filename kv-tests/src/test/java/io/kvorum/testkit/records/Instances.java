// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.rules.Prerequisites;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three instances of an application that share a store with the table "t" and the queue "q". */
final class Instances implements AutoCloseable {

  enum Setup {
    NODES,
    CLIENTS,
    /** Two nodes and a client. The table and the queue are each split over two groups. */
    SPREAD
  }

  static final Duration PATIENCE = Duration.ofMinutes(2);

  final ThrowawayGroup group;
  private final List<ReplicatedKv> stores = new ArrayList<>();
  private final List<KvorumClient> clients = new ArrayList<>();

  Instances(Setup setup) {
    group = ThrowawayGroup.start(3, StableLeader::patient);
    LocalCluster cluster = group.cluster();
    if (setup == Setup.SPREAD) {
      KvNode node = group.node();
      node.groups().route(Routes.all(KvGroups.FIRST));
      cluster.running().forEach(each -> each.groups().add("other", cluster.group()));
      node.groups().move(KeyRange.of(bytes("q/job/"), bytes("t/row/")), "other", PATIENCE);
    }
    String seeds = cluster.ids().stream().map(cluster::address).collect(Collectors.joining(","));
    for (KvNode node : cluster.running()) {
      if (setup == Setup.CLIENTS || (setup == Setup.SPREAD && stores.size() == 2)) {
        KvorumClient client = KvorumClient.builder().seeds(seeds).requestTimeout(PATIENCE).start();
        clients.add(client);
        stores.add(client.kv());
      } else {
        stores.add(node.kv());
      }
    }
  }

  ReplicatedKv kv(int instance) {
    return stores.get(instance % stores.size());
  }

  /** For the time after a node was stopped. */
  void useOnly(ReplicatedKv survivor) {
    stores.clear();
    stores.add(survivor);
  }

  List<String> keys(String prefix) {
    return kv(0).entries(KeyRange.prefix(bytes(prefix))).stream()
        .map(entry -> new String(entry.key(), UTF_8))
        .toList();
  }

  @Override
  public void close() {
    clients.forEach(KvorumClient::close);
    group.close();
  }

  /** Stands between an instance and its store. */
  interface Link {
    Object call(String method, Callable<Object> store) throws Exception;
  }

  static ReplicatedKv through(ReplicatedKv kv, Link link) {
    return (ReplicatedKv)
        Proxy.newProxyInstance(
            ReplicatedKv.class.getClassLoader(),
            new Class<?>[] {ReplicatedKv.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("withOneDeadline")) {
                return through(kv.withOneDeadline(), link);
              } else if (Set.of("internals", "guards").contains(method.getName())) {
                return method.invoke(kv);
              }
              try {
                return link.call(method.getName(), () -> method.invoke(kv, arguments));
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static void atomically(ReplicatedKv kv, Consumer<Transaction> body) {
    kv.transact(tx -> {
      body.accept(tx);
      return null;
    });
  }

  static void together(int threads, IntConsumer work) throws Exception {
    List<FutureTask<?>> tasks = new ArrayList<>();
    IntStream.range(0, threads).forEach(i -> tasks.add(new FutureTask<>(() -> work.accept(i), i)));
    tasks.forEach(task -> new Thread(task).start());
    for (FutureTask<?> task : tasks) {
      task.get(5, TimeUnit.MINUTES);
    }
  }

  static void await(BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(end - System.nanoTime()).as("the condition holds in time").isPositive();
      Thread.sleep(50);
    }
  }

  static void inAnotherThread(Runnable write) {
    CompletableFuture.runAsync(write, task -> new Thread(task).start()).join();
  }

  /** Counts the calls of a method of the product from now on. */
  static AtomicInteger countCalls(String method) {
    Kernel kernel;
    try {
      kernel = Kernel.current();
    } catch (IllegalStateException onRealNodes) {
      throw new Prerequisites.KnownGap("only the simulation counts calls");
    }
    AtomicInteger calls = new AtomicInteger();
    kernel.countCalls(method, method);
    kernel.onCount(method, calls::incrementAndGet);
    return calls;
  }
}
