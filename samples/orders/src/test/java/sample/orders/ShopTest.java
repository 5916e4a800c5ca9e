// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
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

  ShopTest(ReplicatedKv kv) {
    shop = new Shop(kv.withTimeout(Duration.ofMinutes(1)));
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
    Shop.PaymentProvider provider =
        (key, amount) -> {
          if (keys.add(key)) {
            throw new IllegalStateException("no answer");
          }
          return amount.equals(BigDecimal.TEN);
        };
    try (Workers workers = shop.charges.work(2, job -> shop.collect(job, provider))) {
      Fleet.await("the charges", () -> shop.charges.statistics().depth() == 0);
    }
    shop.ship("paid");
    List<Order.Event> events = new CopyOnWriteArrayList<>();
    try (Workers workers = shop.outbox.work(4, job -> events.add(job.payload()))) {
      Fleet.await("the events", () -> shop.outbox.statistics().depth() == 0);
    }

    assertEquals(1, shop.ledger.entries().count());
    assertEquals(9, shop.products.get("tea").stock());
    assertEquals(Status.DECLINED, shop.orders.get("declined").status());
    assertEquals(
        List.of(Status.PLACED, Status.PAID, Status.SHIPPED),
        events.stream().filter(e -> e.order().equals("paid")).map(Order.Event::status).toList());
  }

  private Order place(String id, int count) {
    return shop.place(id, "ann", Map.of("tea", count));
  }
}
