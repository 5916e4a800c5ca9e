// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.KvorumTest;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sample.orders.Order.Status;

@KvorumTest
class ShopTest {

  private final Shop shop;
  private volatile Shop.PaymentProvider provider = (key, amount) -> false;

  ShopTest(ReplicatedKv kv) {
    shop = Shops.on(kv.withTimeout(Duration.ofMinutes(1)), (key, sum) -> provider.charge(key, sum));
    shop.customers.put(new Customer("ann", "ann@example.com", "Ann"));
    shop.products.put(new Product("tea", BigDecimal.TEN, 10));
  }

  @Test
  void stockIsNeverOversold() throws Exception {
    List<Callable<Order>> buyers = new ArrayList<>();
    IntStream.range(0, 32).forEach(i -> buyers.add(() -> place("o" + i, 3)));
    ExecutorService threads = Executors.newCachedThreadPool();
    threads.invokeAll(buyers);
    threads.shutdown();

    assertEquals(3, shop.orders.entries().count());
    assertEquals(1, shop.products.get("tea").stock());
    assertEquals(3, shop.charges.statistics().depth());
  }

  @Test
  void onlyTheSameRequestRepeatsAnOrder() {
    shop.customers.put(new Customer("bob", "bob@example.com", "Bob"));
    assertEquals(place("o", 1), place("o", 1));

    assertThrows(Shop.Refused.class, () -> shop.place("o", "bob", Map.of("tea", 1)));
    assertThrows(Shop.Refused.class, () -> place("o", 2));
    assertEquals(9, shop.products.get("tea").stock());
  }

  @Test
  void ordersAreListedNewestFirst() {
    shop.customers.put(new Customer("anna", "anna@example.com", "Anna"));
    shop.place("other", "anna", Map.of("tea", 1));
    List<Order> placed = Stream.of("b", "c", "a").map(id -> place(id, 1)).toList();

    KvPage<Order> first = shop.ordersOf("ann", null, 2);

    assertEquals(List.of(placed.get(2), placed.get(1)), first.items());
    assertEquals(new KvPage<>(List.of(placed.get(0)), null), shop.ordersOf("ann", first.next(), 2));
  }

  @Test
  void aPaymentIsRetriedAndBookedOnce() throws Exception {
    place("paid", 1);
    place("declined", 5);
    assertThrows(Shop.Refused.class, () -> shop.ship("paid"));
    Set<String> keys = ConcurrentHashMap.newKeySet();
    provider =
        (key, amount) -> {
          if (keys.add(key)) {
            throw new IllegalStateException("no answer");
          }
          return amount.equals(BigDecimal.TEN);
        };
    drain(shop.charges, shop::collect);
    shop.ship("paid");
    List<Order.Event> events = new CopyOnWriteArrayList<>();
    drain(shop.outbox, job -> events.add(job.payload()));

    assertEquals(1, shop.ledger.entries().count());
    assertEquals(4, shop.products.get("tea").stock());
    assertEquals(Status.DECLINED, shop.orders.get("declined").status());
    assertEquals(
        List.of(Status.PLACED, Status.PAID, Status.SHIPPED),
        events.stream().filter(e -> e.order().equals("paid")).map(Order.Event::status).toList());
  }

  @Test
  void aDeclinedOrderIsCancelledUnlessItIsPaidInTime() throws Exception {
    place("paid", 1);
    place("unpaid", 5);
    drain(shop.charges, shop::collect);
    provider = (key, amount) -> true;
    shop.pay("paid");
    drain(shop.charges, shop::collect);

    shop.deadlines.reschedule("unpaid", Duration.ZERO);
    drain(shop.deadlines, shop::cancelUnpaid);

    assertEquals(Status.PAID, shop.orders.get("paid").status());
    assertEquals(Status.CANCELLED, shop.orders.get("unpaid").status());
    assertEquals(9, shop.products.get("tea").stock());
    assertThrows(Shop.Refused.class, () -> shop.pay("unpaid"));
  }

  private static <J extends Record> void drain(WorkQueue<J> queue, WorkQueue.Handler<J> handler)
      throws Exception {
    try (Workers workers = queue.work(4, handler)) {
      Fleet.await(queue.name(), () -> queue.statistics().depth() == 0);
    }
  }

  private Order place(String id, int count) {
    return shop.place(id, "ann", Map.of("tea", count));
  }
}
