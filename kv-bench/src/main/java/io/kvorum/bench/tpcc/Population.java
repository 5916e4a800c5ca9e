// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.bench.tpcc.Rows.Address;
import io.kvorum.bench.tpcc.Rows.Customer;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.District;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.EventKey;
import io.kvorum.bench.tpcc.Rows.History;
import io.kvorum.bench.tpcc.Rows.Item;
import io.kvorum.bench.tpcc.Rows.LineKey;
import io.kvorum.bench.tpcc.Rows.NewOrder;
import io.kvorum.bench.tpcc.Rows.Order;
import io.kvorum.bench.tpcc.Rows.OrderKey;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import io.kvorum.bench.tpcc.Rows.Stock;
import io.kvorum.bench.tpcc.Rows.StockKey;
import io.kvorum.bench.tpcc.Rows.Warehouse;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;

/** Generates the initial rows. The same scale and seed give the same rows. */
public final class Population {

  private static final long FIRST_PAYMENT = 1_000;
  private static final long CREDIT_LIMIT = 5_000_000;
  private static final Instant FOUNDED = Instant.parse("2020-02-03T04:05:06.789Z");

  private final Scale scale;
  private final RandomValues random;
  private final Batches batches;

  private Population(Scale scale, long seed, Consumer<List<Record>> sink) {
    this.scale = scale;
    this.random = new RandomValues(scale, seed);
    this.batches = new Batches(sink);
  }

  /**
   * Generates one part of the rows, and returns their number. Parts may be generated concurrently.
   *
   * @param part 0 for the items, otherwise a warehouse
   * @param sink receives batches of up to 500 rows of one table
   */
  public static long generate(Scale scale, long seed, int part, Consumer<List<Record>> sink) {
    Population population = new Population(scale, seed + part, sink);
    if (part == 0) {
      population.addItems();
    } else {
      population.addWarehouse(part);
    }
    return population.batches.finish();
  }

  private void addItems() {
    for (int item = 1; item <= scale.items(); item++) {
      int price = random.uniform(100, 10_000);
      batches.add(
          new Item(item, random.uniform(1, 10_000), random.letters(14, 24), price, notes()));
    }
  }

  private void addWarehouse(int warehouse) {
    long revenue = FIRST_PAYMENT * scale.customers();
    batches.add(new Warehouse(warehouse, name(), address(), tax(), Scale.DISTRICTS * revenue));
    for (int item = 1; item <= scale.items(); item++) {
      StockKey key = new StockKey(warehouse, item);
      batches.add(
          new Stock(key, random.uniform(10, 100), labels(Scale.DISTRICTS), 0, 0, 0, notes()));
    }
    for (int district = 1; district <= Scale.DISTRICTS; district++) {
      DistrictKey key = new DistrictKey(warehouse, district);
      batches.add(new District(key, name(), address(), tax(), revenue, scale.customers() + 1));
      List<Integer> buyers = random.permutation(scale.customers());
      for (int number = 1; number <= scale.customers(); number++) {
        addCustomer(key.customer(number));
        addOrder(key.order(number), buyers.get(number - 1));
      }
    }
  }

  private void addCustomer(CustomerKey key) {
    batches.add(
        new Customer(
            key,
            random.letters(8, 16),
            "OE",
            random.lastNameOf(key.customer()),
            address(),
            random.letters(16, 16),
            FOUNDED,
            random.chance(10) ? Rows.BAD_CREDIT : "GC",
            CREDIT_LIMIT,
            random.uniform(0, 5_000),
            -FIRST_PAYMENT,
            FIRST_PAYMENT,
            1,
            0,
            random.letters(300, Rows.MAX_NOTES_LENGTH)));
    EventKey payment = new EventKey(key.warehouse(), batches.rows());
    batches.add(
        new History(payment, key.district(), key, FOUNDED, FIRST_PAYMENT, random.letters(12, 24)));
  }

  private void addOrder(OrderKey key, int customer) {
    boolean isDelivered = key.number() <= scale.deliveredOrders();
    Order order = new Order(key, customer, FOUNDED, null, random.uniform(5, 15), true);
    if (isDelivered) {
      batches.add(order.afterDelivery(random.uniform(1, 10)));
    } else {
      batches.add(order);
      batches.add(new NewOrder(key));
    }
    for (LineKey line : order.lineKeys().toList()) {
      int item = random.uniform(1, scale.items());
      int amount = isDelivered ? 0 : random.uniform(1, 999_999);
      Instant delivered = isDelivered ? FOUNDED : null;
      batches.add(new OrderLine(line, item, key.warehouse(), delivered, 5, amount, labels(1)));
    }
  }

  private String name() {
    return random.letters(6, 10);
  }

  private String notes() {
    return random.letters(26, 50);
  }

  private int tax() {
    return random.uniform(0, 2_000);
  }

  private String labels(int count) {
    return random.letters(count * Rows.LABEL_LENGTH, count * Rows.LABEL_LENGTH);
  }

  private Address address() {
    return new Address(
        random.letters(10, 20),
        random.letters(10, 20),
        random.letters(10, 20),
        random.letters(2, 2),
        random.letters(9, 9));
  }
}
