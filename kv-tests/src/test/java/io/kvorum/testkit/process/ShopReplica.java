// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.s3.S3Folder;
import io.kvorum.s3.S3Server;
import java.beans.Expression;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * A service with a table, a queue, TLS and backups in a bucket. It runs on the previous release
 * too. Its arguments are {@code id address seeds folder endpoint}.
 */
public final class ShopReplica {

  static final Duration PATIENCE = Duration.ofMinutes(1);

  /** A job raises {@code shipments}, so a lost or repeated job shows in the row. */
  record Order(String id, String run, int shipments) {}

  private final AtomicInteger acknowledged = new AtomicInteger();
  private final Table<String, Order> orders;
  private final WorkQueue<Order> shipping;
  private final Workers workers;
  private final CompletableFuture<Void> load;
  private volatile boolean isOrdering = true;

  private ShopReplica(ReplicatedKv kv, String run) {
    orders = orders(kv);
    shipping = WorkQueue.builder("shipping", Order.class).open(kv);
    workers =
        shipping.work(
            2,
            job ->
                job.complete(tx ->
                    orders
                        .in(tx)
                        .update(
                            job.payload().id(),
                            row -> new Order(row.id(), row.run(), row.shipments() + 1))));
    load = CompletableFuture.runAsync(() -> order(kv, run), task -> new Thread(task).start());
  }

  static Table<String, Order> orders(ReplicatedKv kv) {
    return Table.builder("orders", Order.class, "id", String.class).index("run", "run").open(kv);
  }

  /* This class also runs on the previous release, in which the payload's erased type is Record. */
  private static Object enqueue(WorkQueue<Order> queue, Order order) {
    try {
      return new Expression(queue, "enqueue", new Object[] {order}).getValue();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private void order(ReplicatedKv kv, String run) {
    while (isOrdering) {
      long begun = System.nanoTime();
      Order order = new Order(run + "/" + acknowledged.get(), run, 0);
      kv.transact(tx -> {
        orders.in(tx).insert(order);
        return enqueue(shipping.in(tx), order);
      });
      Objects.requireNonNull(orders.get(order.id()), order.id());
      acknowledged.incrementAndGet();
      // The pause grows on a busy machine, so that a starting JVM gets processor time.
      LockSupport.parkNanos(Duration.ofMillis(200).toNanos() + 2 * (System.nanoTime() - begun));
    }
  }

  /** Throws if a call of the load has failed. */
  private String answer(String question) {
    load.getNow(null);
    return switch (question) {
      case "count" -> acknowledged.toString();
      case "jobs" -> "" + (shipping.statistics().depth() + shipping.statistics().deadLetters());
      case "stop-orders" -> {
        isOrdering = false;
        load.join();
        yield acknowledged.toString();
      }
      case "stop-workers" -> {
        workers.close();
        yield "stopped";
      }
      default -> throw new IllegalArgumentException(question);
    };
  }

  private static String readiness(HealthAnswer answer) {
    return answer.isYes() ? "yes" : answer.toString();
  }

  public static void main(String[] arguments) throws IOException {
    Path folder = Path.of(arguments[3]);
    KvNode.Builder builder =
        KvNode.builder()
            .peer(arguments[0], arguments[1])
            .seeds(arguments[2])
            .replicas(3)
            .dataDir(folder.resolve(arguments[0]))
            .holdFeatureLevel(Release.LEVEL)
            .requestTimeout(PATIENCE)
            .tls(
                TlsOptions.pem(
                        folder.resolve("cert.pem"),
                        folder.resolve("key.pem"),
                        folder.resolve("ca.pem"))
                    .allowJoin("127.0.0.1"));
    S3Folder bucket =
        S3Folder.builder("s3://" + S3Server.BUCKET + "/shop")
            .endpoint(arguments[4])
            .region(S3Server.REGION)
            .keys(S3Server.ACCESS_KEY, S3Server.SECRET_KEY)
            .open();
    AtomicReference<ShopReplica> shop = new AtomicReference<>();
    Map<String, ReplicaConversation.Question> questions =
        Map.of(
            "IS-READY", (node, nothing) -> readiness(node.ready()),
            "OPEN",
                (node, run) -> {
                  node.keepClusterBackups(bucket.path(), Duration.ofDays(1));
                  shop.set(new ShopReplica(node.kv(), run));
                  return "" + Table.class.getProtectionDomain().getCodeSource().getLocation();
                },
            "SHOP", (node, question) -> Objects.requireNonNull(shop.get()).answer(question));
    System.exit(ReplicaConversation.run(builder::start, questions));
  }
}
