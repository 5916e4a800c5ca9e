// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.io.File;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sample.orders.Order.Status;

/**
 * Three processes under load go through a restart of each with a backlog, a deployment of a second
 * version, a leader that is killed when a recurring job is due, a rollback, and the deployment
 * again. The second version gives orders a channel, with an index.
 */
@Tag("nightly")
class DeploymentDrillTest {

  private static final int BUYERS = 3;
  private static final int STOCK = 1_000_000;
  private static final String NO_WORKERS = "--kvorum.jobs.enabled=false";
  private static final Pattern EVENT =
      Pattern.compile("published Event\\[order=(.+), status=(\\w+)]");

  /** What turns the sources into the second version. */
  private static final Map<String, String> EDITS =
      Map.of(
          "Instant placedAt)", "Instant placedAt, String channel)",
          "next, placedAt)", "next, placedAt, channel)",
          "Instant.now())", "Instant.now(), \"app\")",
          "\"placedAt\")",
              "\"placedAt\").added(\"channel\", \"web\").index(\"by-channel\", \"channel\", \"status\")");

  record Order2(
      String id,
      String customer,
      List<Order.Line> lines,
      Status status,
      Instant placedAt,
      String channel) {}

  @TempDir Path folder;

  private final Set<String> placed = ConcurrentHashMap.newKeySet();
  private final Set<String> placedByApp = ConcurrentHashMap.newKeySet();
  private final Set<String> shipped = ConcurrentHashMap.newKeySet();
  private final Set<String> unpaid = ConcurrentHashMap.newKeySet();
  private final List<Future<?>> buyers = new ArrayList<>();
  private volatile boolean isOver;
  private volatile int wantedOrders;
  private Fleet fleet;
  private Shop shop;

  @Test
  void nothingIsLostOrBookedTwice() throws Exception {
    String first = System.getProperty("java.class.path");
    String second = compileSecondVersion(first) + File.pathSeparator + first;
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Fleet started = new Fleet(folder);
        KvorumClient client = KvorumClient.builder().seeds(started.seeds()).start()) {
      fleet = started;
      for (int instance : Fleet.ALL) {
        fleet.start(instance, first, NO_WORKERS);
      }
      fleet.awaitReady();
      ReplicatedKv kv = client.kv().withTimeout(Duration.ofMinutes(1));
      shop = Shops.on(kv, (key, amount) -> false);
      put("/products/gold", "{'price': 2000, 'stock': " + STOCK + "}"); // is always declined
      put("/products/tea", "{'price': 4.50, 'stock': " + STOCK + "}");
      IntStream.range(0, BUYERS).forEach(i -> buyers.add(threads.submit(() -> buy("c" + i))));
      awaitOrders();

      restartEachWithABacklog(first);
      deploy(second);
      int leader = fleet.leader();
      Instant killedAt = sleepUntilACheckIsDue();
      fleet.kill(leader);
      awaitOrders();
      fleet.start(leader, second);
      fleet.awaitReady();
      deploy(first);
      for (String order : placedByApp.stream().limit(50).toList()) {
        put("/orders/" + order + "/shipment", ""); // the first version rewrites rows of the second
        shipped.add(order);
      }
      deploy(second);

      isOver = true;
      for (Future<?> buyer : buyers) {
        buyer.get();
      }
      check(kv);
      checkReports(kv, killedAt);
    } finally {
      threads.shutdownNow();
    }
  }

  private Path compileSecondVersion(String classPath) throws IOException {
    Path out = Files.createDirectory(folder.resolve("second"));
    List<String> arguments =
        new ArrayList<>(
            List.of("-proc:none", "-parameters", "-cp", classPath, "-d", out.toString()));
    for (String file : List.of("Order.java", "Shop.java", "Storage.java")) {
      String source = Files.readString(Path.of("src/main/java/sample/orders", file));
      for (Map.Entry<String, String> edit : EDITS.entrySet()) {
        source = source.replace(edit.getKey(), edit.getValue());
      }
      arguments.add(Files.writeString(out.resolve(file), source).toString());
    }
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, arguments.toArray(String[]::new)));
    return out;
  }

  /** Only the restarted instance has workers, so it meets the whole backlog while it starts. */
  private void restartEachWithABacklog(String version) throws Exception {
    for (int instance : Fleet.ALL) {
      fleet.stop(instance);
      awaitOrders();
      assertTrue(shop.outbox.statistics().depth() >= 20 - BUYERS, "a backlog");
      Set<String> waiting = Set.copyOf(placed);
      fleet.start(instance, version);
      Fleet.await("the backlog's events", () -> publishedEvents().keySet().containsAll(waiting));
      fleet.stop(instance);
      fleet.start(instance, version, NO_WORKERS);
      fleet.awaitReady();
    }
  }

  /** The occurrences of an interval count from the epoch. */
  private static Instant sleepUntilACheckIsDue() throws InterruptedException {
    long now = System.currentTimeMillis();
    long left = Math.floorMod(-now, Fleet.CHECK_EVERY.toMillis());
    Thread.sleep(left);
    return Instant.ofEpochMilli(now + left);
  }

  private void deploy(String version) throws Exception {
    for (int instance : Fleet.ALL) {
      fleet.stop(instance);
      fleet.start(instance, version);
      fleet.awaitReady();
      awaitOrders();
    }
  }

  private void awaitOrders() throws Exception {
    wantedOrders = placed.size() + 20;
    Fleet.await(
        "more orders",
        () -> placed.size() >= wantedOrders || buyers.stream().anyMatch(Future::isDone));
    for (Future<?> buyer : buyers) {
      if (buyer.isDone()) {
        buyer.get();
      }
    }
  }

  private Void buy(String customer) throws Exception {
    for (int i = 0; !isOver; i++) {
      long begin = System.nanoTime();
      String order = customer + "-" + i;
      if (i % 10 == 0) {
        put("/customers/" + customer, "{'email': '" + order + "@example.com'}");
      }
      String item = i % 10 == 5 ? "gold" : "tea";
      String answer =
          put("/orders/" + order, "{'customer': '" + customer + "', 'items': {'" + item + "': 1}}");
      if (item.equals("gold")) {
        unpaid.add(order);
      } else if (answer.contains("\"app\"")) {
        placedByApp.add(order);
      }
      placed.add(order);
      pause(Duration.ofNanos(System.nanoTime() - begin));
    }
    return null;
  }

  /**
   * The slower the machine, the longer the pause: a fixed rate would starve a starting instance.
   */
  private void pause(Duration lastOrder) throws InterruptedException {
    long end = System.nanoTime() + 10 * lastOrder.toNanos();
    do {
      Thread.sleep(100);
    } while (System.nanoTime() - end < 0 && placed.size() >= wantedOrders && !isOver);
  }

  /** Tries any instance, until one is available and the order to ship is paid. */
  private String put(String path, String json) throws Exception {
    AtomicReference<HttpResponse<String>> answer = new AtomicReference<>();
    Fleet.await(
        path,
        () -> {
          answer.set(Fleet.put(fleet.port(ThreadLocalRandom.current().nextInt(3)), path, json));
          return answer.get().statusCode() != 503 && !answer.get().body().contains("is not paid");
        });
    assertEquals(200, answer.get().statusCode(), answer.get().body());
    return answer.get().body();
  }

  private void check(ReplicatedKv kv) throws Exception {
    for (WorkQueue<?> queue : List.of(shop.charges, shop.deadlines, shop.outbox)) {
      awaitEmpty(queue);
    }
    // Before the open below, which would build a missing index.
    assertEquals(2L * placed.size(), keys(kv, "orders/index/"));
    assertEquals(BUYERS, keys(kv, "customers/index/"));
    Table<String, Order2> orders =
        Table.builder("orders", Order2.class, "id", String.class)
            .index("by-channel", "channel", "status")
            .open(kv);

    List<String> all = placed.stream().sorted().toList();
    assertEquals(all, ids(orders.entries()));
    assertEquals(all, ids(orders.entriesBy("by-channel")));
    assertEquals(all, ids(shop.orders.entriesBy("by-customer")));
    assertEquals(ids(shop.customers.entries()), ids(shop.customers.entriesBy("email")));
    assertTrue(
        !shipped.isEmpty() && placedByApp.size() + unpaid.size() < placed.size(),
        "both versions ran");
    assertTrue(ids(orders.entriesBy("by-channel").under("app")).containsAll(placedByApp));
    assertEquals(
        shipped, Set.copyOf(ids(orders.entriesBy("by-channel").under("app", Status.SHIPPED))));
    List<String> paid = all.stream().filter(order -> !unpaid.contains(order)).toList();
    assertEquals(
        paid, shop.ledger.entries().stream().map(row -> row.getValue().order()).sorted().toList());
    assertEquals(STOCK, shop.products.get("gold").stock());
    assertEquals(STOCK - paid.size(), shop.products.get("tea").stock());

    Map<String, List<Status>> events = publishedEvents();
    assertEquals(placed, events.keySet());
    List<Status> life = List.of(Status.PLACED, Status.PAID, Status.SHIPPED);
    events.forEach(
        (order, statuses) ->
            assertEquals(
                unpaid.contains(order)
                    ? List.of(Status.PLACED, Status.DECLINED, Status.CANCELLED)
                    : life.subList(0, shipped.contains(order) ? 3 : 2),
                statuses.stream().distinct().toList(),
                order));
  }

  /** A second job for one occurrence could not insert its report, and would stay in the queue. */
  private static void checkReports(ReplicatedKv kv, Instant from) throws Exception {
    Table<String, Inventory.Report> reports = new Storage().reports(kv);
    Instant end = Instant.now();
    for (Instant due = from; due.isBefore(end); due = due.plus(Fleet.CHECK_EVERY)) {
      String id = "low-stock@" + due;
      Fleet.await(id, () -> reports.get(id) != null);
    }
    awaitEmpty(new Storage().checks(kv, Fleet.CHECK_EVERY));
  }

  private static void awaitEmpty(WorkQueue<?> queue) throws Exception {
    Fleet.await(queue.name(), () -> queue.statistics().depth() == 0);
    assertEquals(0, queue.statistics().deadLetters(), queue.name());
  }

  private static Map<String, List<Status>> publishedEvents() throws IOException {
    List<String> lines = new ArrayList<>();
    for (int instance : Fleet.ALL) {
      lines.addAll(Files.readAllLines(Fleet.log(instance)));
    }
    return lines.stream()
        .sorted() // by their times
        .flatMap(line -> EVENT.matcher(line).results())
        .collect(
            Collectors.groupingBy(
                event -> event.group(1),
                Collectors.mapping(event -> Status.valueOf(event.group(2)), Collectors.toList())));
  }

  private static <R> List<String> ids(KvListing<KvEntry<String, R>> rows) {
    return rows.stream().map(KvEntry::getKey).sorted().toList();
  }

  private static long keys(ReplicatedKv kv, String prefix) {
    return kv.entries(KeyRange.prefix(prefix.getBytes(UTF_8))).count();
  }
}
