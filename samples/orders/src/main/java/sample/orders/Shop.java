// SPDX-License-Identifier: Apache-2.0
package sample.orders;

import io.kvorum.api.KvEntry;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Job;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.spring.JobHandler;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Service;
import sample.orders.Order.Status;

/** The rules of the shop. */
@Service
class Shop {

  /** The job of collecting the money for an order. */
  record Charge(String order, BigDecimal amount) {}

  /** The job of cancelling an unpaid order. It exists while the order is declined. */
  record Deadline(String order) {}

  interface PaymentProvider {
    /** Returns false if declined. A repeated key must give the same answer, and charge nothing. */
    boolean charge(String idempotencyKey, BigDecimal amount);
  }

  /** A request that the present state does not allow. */
  static class Refused extends RuntimeException {
    Refused(String reason) {
      super(reason);
    }
  }

  private final ReplicatedKv kv;
  private final PaymentProvider provider;
  private final Duration payWithin;
  final Table<String, Customer> customers;
  final Table<String, Product> products;
  final Table<String, Order> orders;
  final Table<UUID, Payment> ledger;
  final WorkQueue<Charge> charges;
  final WorkQueue<Deadline> deadlines;
  final WorkQueue<Order.Event> outbox;

  Shop(
      ReplicatedKv kv,
      Table<String, Customer> customers,
      Table<String, Product> products,
      Table<String, Order> orders,
      Table<UUID, Payment> ledger,
      WorkQueue<Charge> charges,
      WorkQueue<Deadline> deadlines,
      WorkQueue<Order.Event> outbox,
      PaymentProvider provider,
      @Value("${shop.pay-within}") Duration payWithin) {
    this.kv = kv;
    this.customers = customers;
    this.products = products;
    this.orders = orders;
    this.ledger = ledger;
    this.charges = charges;
    this.deadlines = deadlines;
    this.outbox = outbox;
    this.provider = provider;
    this.payWithin = payWithin;
  }

  /** The caller chooses the id, so it can repeat a request whose answer was lost. */
  Order place(String id, String customer, Map<String, Integer> items) {
    return kv.transact(
        tx -> {
          Order earlier = orders.in(tx).get(id);
          if (earlier != null) {
            if (!earlier.customer().equals(customer) || !earlier.items().equals(items)) {
              throw new Refused("another order has the id " + id);
            }
            return earlier;
          }
          found(customers.in(tx).get(customer), customer);
          List<Order.Line> lines = new ArrayList<>();
          items.forEach(
              (sku, count) -> lines.add(new Order.Line(sku, count, take(tx, sku, count).price())));
          Order order = new Order(id, customer, lines, Status.PLACED, Instant.now());
          charges.in(tx).enqueue(new Charge(id, order.total()));
          return save(tx, order);
        });
  }

  /** The provider may be called again after a crash. The ledger is written exactly once. */
  @JobHandler(threads = 8)
  void collect(Job<Charge> job) {
    Charge charge = job.payload();
    boolean isPaid = provider.charge(job.id(), charge.amount());
    job.complete(
        tx -> {
          Order order = orders.in(tx).get(charge.order());
          if (isPaid) {
            ledger.in(tx).insert(new Payment(UUID.randomUUID(), order.id(), charge.amount()));
          } else {
            Duration left = Duration.between(Instant.now(), order.placedAt().plus(payWithin));
            deadlines.in(tx).enqueueIfAbsent(order.id(), new Deadline(order.id()), left);
          }
          save(tx, order.with(isPaid ? Status.PAID : Status.DECLINED));
        });
  }

  /** Charges a declined order again. Either this call or the order's deadline wins, never both. */
  Order pay(String id) {
    return kv.transact(
        tx -> {
          Order order = found(orders.in(tx).get(id), id);
          return switch (order.status()) {
            case PLACED, PAID, SHIPPED -> order;
            case DECLINED, CANCELLED -> {
              if (!deadlines.in(tx).cancel(id)) {
                throw new Refused("order " + id + " was not paid in time");
              }
              charges.in(tx).enqueue(new Charge(id, order.total()));
              yield save(tx, order.with(Status.PLACED));
            }
          };
        });
  }

  @JobHandler
  void cancelUnpaid(Job<Deadline> job) {
    job.complete(
        tx -> {
          Order order = orders.in(tx).get(job.payload().order());
          order.lines().forEach(line -> take(tx, line.sku(), -line.count()));
          save(tx, order.with(Status.CANCELLED));
        });
  }

  Order ship(String id) {
    return kv.transact(
        tx -> {
          Order order = found(orders.in(tx).get(id), id);
          return switch (order.status()) {
            case PAID -> save(tx, order.with(Status.SHIPPED));
            case SHIPPED -> order;
            default -> throw new Refused("order " + id + " is not paid");
          };
        });
  }

  /** Newest first. */
  KvPage<Order> ordersOf(String customer, String token, int limit) {
    return orders
        .entriesBy("by-customer")
        .under(customer)
        .reverse()
        .map(KvEntry::getValue)
        .page(token, limit);
  }

  private Product take(Transaction tx, String sku, int count) {
    Product product = found(products.in(tx).get(sku), sku);
    if (product.stock() < count) {
      throw new Refused("only " + product.stock() + " of " + sku + " are in stock");
    }
    products.in(tx).put(new Product(sku, product.price(), product.stock() - count));
    return product;
  }

  private Order save(Transaction tx, Order order) {
    orders.in(tx).put(order);
    outbox.in(tx).enqueue(new Order.Event(order.id(), order.status()));
    return order;
  }

  private static <T> T found(T row, String key) {
    if (row == null) {
      throw new NoSuchElementException(key + " does not exist");
    }
    return row;
  }
}
