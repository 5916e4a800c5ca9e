// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.demo;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.cli.console.WebConsole;
import io.kvorum.cli.text.Advice;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.internal.tools.Connector;
import io.kvorum.records.Job;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.LocalCluster;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/** {@code kv demo --console}: a small shop that keeps a cluster busy until the user ends it. */
final class ConsoleDemo {
  private static final int ORDERS = 200;
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration LEADER_TERM = Duration.ofSeconds(90);
  private static final Duration OUTAGE = Duration.ofSeconds(12);
  private static final List<String> CUSTOMERS =
      List.of("ann", "bo", "chidi", "dara", "emil", "fay");

  enum State {
    PLACED,
    SHIPPED
  }

  record Order(int id, String customer, BigDecimal total, State state, Instant changed) {}

  record Shipment(int order) {}

  private final Random random = new Random();
  private final ReplicatedKv kv;
  private final Terminal terminal;
  private final Table<Integer, Order> orders;
  private final WorkQueue<Shipment> shipments;
  private long placed;

  private ConsoleDemo(ReplicatedKv kv, Terminal terminal) {
    this.kv = kv;
    this.terminal = terminal;
    orders =
        Table.builder("orders", Order.class, "id", Integer.class)
            .index("by-customer", "customer", "state")
            .open(kv);
    shipments =
        WorkQueue.builder("shipments", Shipment.class)
            .maxAttempts(2)
            .recurring("subscription", Schedule.every(Duration.ofMinutes(5)), new Shipment(1))
            .open(kv);
  }

  static void run(Path folder, int replicas, SyncMode mode, Terminal terminal)
      throws InterruptedException {
    try (LocalCluster cluster =
        LocalCluster.start(
            folder,
            replicas,
            node ->
                node.storeOptions(
                    StoreOptions.defaults().withFsmSyncMode(mode).withMemoryBudget(256 << 20)))) {
      Consumer<KvNode> backUp =
          node ->
              node.keepClusterBackups(
                  folder.resolve("backups"), Duration.ofHours(1), 2, Duration.ZERO);
      cluster.running().forEach(backUp);
      List<String> addresses = cluster.ids().stream().map(cluster::address).toList();
      try (KvorumClient client =
          KvorumClient.builder()
              .seeds(String.join(",", addresses))
              .requestTimeout(PATIENCE)
              .start()) {
        ConsoleDemo shop = new ConsoleDemo(client.kv(), terminal);
        shop.shipments.enqueue(new Shipment(ORDERS + 1)); // becomes a dead letter
        try (Workers workers = shop.shipments.work(4, shop::ship);
            Lease lease = Lease.open(client.kv(), PATIENCE);
            HeldLock lock = lease.lock("order-intake", PATIENCE);
            WebConsole console =
                new WebConsole(
                    addresses, Connector.PLAIN, PATIENCE, Advice.at(addresses), 0, true)) {
          terminal.print(console.address());
          terminal.out().flush();
          terminal.say("open this address in a browser; Ctrl-C ends the demo");
          while (true) {
            shop.sell(LEADER_TERM);
            if (replicas > 1) {
              String leader = cluster.awaitLeader().id();
              terminal.say("stopping the leader " + leader + " for " + OUTAGE.toSeconds() + " s");
              cluster.stop(leader);
              shop.sell(OUTAGE);
              backUp.accept(cluster.start(leader));
            }
          }
        }
      }
    }
  }

  /* The ids repeat, so the store stays small and each row has a history. */
  private void sell(Duration time) throws InterruptedException {
    for (long end = System.nanoTime() + time.toNanos(); end - System.nanoTime() > 0; ) {
      Order order =
          new Order(
              (int) (placed++ % ORDERS) + 1,
              CUSTOMERS.get(random.nextInt(CUSTOMERS.size())),
              BigDecimal.valueOf(random.nextInt(500, 30_000), 2),
              State.PLACED,
              now());
      try {
        kv.transact(tx -> {
          orders.in(tx).put(order);
          return shipments.in(tx).enqueue(new Shipment(order.id()), Duration.ofSeconds(5));
        });
      } catch (TryLaterException e) {
        terminal.say("order " + order.id() + " was refused: " + e.getMessage());
      }
      Thread.sleep(random.nextInt(300));
    }
  }

  private void ship(Job<Shipment> job) throws InterruptedException {
    int id = job.payload().order();
    Thread.sleep(200); // the carrier's answer
    job.complete(tx -> {
      if (orders
              .in(tx)
              .update(id, old -> new Order(id, old.customer(), old.total(), State.SHIPPED, now()))
          == null) {
        throw new IllegalStateException("order " + id + " does not exist");
      }
    });
  }

  private static Instant now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS);
  }
}
