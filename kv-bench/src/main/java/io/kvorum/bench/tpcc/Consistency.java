// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.bench.tpcc.Rows.Customer;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.DeliveryResult;
import io.kvorum.bench.tpcc.Rows.District;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.History;
import io.kvorum.bench.tpcc.Rows.Item;
import io.kvorum.bench.tpcc.Rows.NewOrder;
import io.kvorum.bench.tpcc.Rows.Order;
import io.kvorum.bench.tpcc.Rows.OrderKey;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import io.kvorum.bench.tpcc.Rows.Stock;
import io.kvorum.bench.tpcc.Rows.StockKey;
import io.kvorum.bench.tpcc.Rows.Warehouse;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Checks TPC-C's twelve consistency conditions, the stock, and that the database holds exactly the
 * acknowledged transactions. Rows may arrive in any order. Not thread-safe.
 */
public final class Consistency {

  /*
   * Most conditions say that two sums are equal for each key. Rows add to one side or subtract from
   * the other, as in double-entry bookkeeping, and each balance must end at zero. A missing row on
   * either side thus needs no special case.
   */

  /** The first twelve have the order of the specification. */
  enum Condition {
    WAREHOUSE_REVENUE("a warehouse's revenue is that of its districts"),
    NEXT_ORDER("a district's next order number follows its last order"),
    NO_GAPS("a district's new orders have consecutive numbers"),
    DISTRICT_LINES("a district has the lines that its orders count"),
    CARRIER("an order is new exactly if it has no carrier"),
    ORDER_LINES("an order has the lines that it counts"),
    DELIVERY_DATE("a line is delivered exactly if its order has a carrier"),
    WAREHOUSE_HISTORY("a warehouse's revenue is the sum of its history"),
    DISTRICT_HISTORY("a district's revenue is the sum of its history"),
    BALANCE_HISTORY("a customer's balance is the delivered amount minus the history"),
    DELIVERED_ORDERS("a district's orders are new, or counted as delivered"),
    BALANCE_PAID("a customer's balance is the delivered amount minus the paid amount"),
    STOCK("the stock has sold the quantity that was ordered"),
    DELIVERY_RESULTS("the results of deliveries match the customers' counts"),
    ROW_COUNT("a table has its initial rows and those of the acknowledged transactions");

    final String text;

    Condition(String text) {
      this.text = text;
    }
  }

  private final Scale scale;
  private final Map<Condition, Map<Object, Long>> balances = new EnumMap<>(Condition.class);
  private final Map<Class<?>, Long> rowCounts = new HashMap<>();
  private final List<District> districts = new ArrayList<>();
  private final Map<DistrictKey, Integer> lastOrders = new HashMap<>();
  private final Map<DistrictKey, IntSummaryStatistics> newOrders = new HashMap<>();
  private final Map<OrderKey, CustomerKey> buyers = new HashMap<>();
  private final Map<OrderKey, Long> deliveredAmounts = new HashMap<>();

  private Consistency(Scale scale) {
    this.scale = scale;
  }

  /**
   * Returns a sentence for each violated condition.
   *
   * @param counts of all processes since the load
   * @param rows passes all rows to its argument, as {@link Database#forEachRow} does
   */
  public static List<String> violations(
      Scale scale, Counts counts, Consumer<Consumer<Record>> rows) {
    Consistency check = new Consistency(scale);
    rows.accept(check::add);
    check.districts.forEach(check::bookOrderNumbers);
    check.buyers.forEach(check::bookDeliveredAmount);
    check.bookRowCounts(counts);
    List<String> violations = new ArrayList<>();
    check.balances.forEach((condition, open) ->
        open.entrySet().stream()
            .limit(1)
            .forEach(first ->
                violations.add(
                    "expected that "
                        + condition.text
                        + ", but "
                        + first.getKey()
                        + " is off by "
                        + first.getValue())));
    return violations;
  }

  private void add(Record row) {
    rowCounts.merge(row.getClass(), 1L, Long::sum);
    if (row instanceof Warehouse warehouse) {
      book(Condition.WAREHOUSE_REVENUE, warehouse.id(), warehouse.revenue());
      book(Condition.WAREHOUSE_HISTORY, warehouse.id(), warehouse.revenue());
    } else if (row instanceof District district) {
      districts.add(district);
      book(Condition.WAREHOUSE_REVENUE, district.id().warehouse(), -district.revenue());
      book(Condition.DISTRICT_HISTORY, district.id(), district.revenue());
      book(Condition.DELIVERED_ORDERS, district.id(), -scale.deliveredOrders());
    } else if (row instanceof Customer customer) {
      book(Condition.BALANCE_HISTORY, customer.id(), customer.balance());
      book(Condition.BALANCE_PAID, customer.id(), customer.balance() + customer.paid());
      book(Condition.DELIVERED_ORDERS, customer.id().parent(), -customer.deliveries());
      book(Condition.DELIVERY_RESULTS, customer.id().warehouse(), -customer.deliveries());
    } else if (row instanceof History payment) {
      DistrictKey at = new DistrictKey(payment.id().warehouse(), payment.district());
      book(Condition.WAREHOUSE_HISTORY, at.warehouse(), -payment.amount());
      book(Condition.DISTRICT_HISTORY, at, -payment.amount());
      book(Condition.BALANCE_HISTORY, payment.payer(), payment.amount());
    } else if (row instanceof Order order) {
      addOrder(order);
    } else if (row instanceof NewOrder order) {
      newOrdersOf(order.id().parent()).accept(order.id().number());
      book(Condition.CARRIER, order.id(), -1);
      book(Condition.DELIVERED_ORDERS, order.id().parent(), -1);
    } else if (row instanceof OrderLine line) {
      addLine(line);
    } else if (row instanceof Stock stock) {
      book(Condition.STOCK, stock.id(), stock.sold());
    } else if (row instanceof DeliveryResult result) {
      book(Condition.DELIVERY_RESULTS, result.id().warehouse(), result.orders());
    }
  }

  private void addOrder(Order order) {
    OrderKey key = order.id();
    buyers.put(key, order.buyer());
    lastOrders.merge(key.parent(), key.number(), Math::max);
    book(Condition.DISTRICT_LINES, key.parent(), order.lines());
    book(Condition.ORDER_LINES, key, order.lines());
    book(Condition.DELIVERED_ORDERS, key.parent(), 1);
    if (order.carrier() == null) {
      book(Condition.CARRIER, key, 1);
    } else {
      book(Condition.DELIVERY_DATE, key, order.lines());
    }
  }

  private void addLine(OrderLine line) {
    OrderKey order = line.id().parent();
    book(Condition.DISTRICT_LINES, order.parent(), -1);
    book(Condition.ORDER_LINES, order, -1);
    if (line.delivered() != null) {
      book(Condition.DELIVERY_DATE, order, -1);
      deliveredAmounts.merge(order, line.amount(), Long::sum);
    }
    if (order.number() > scale.customers()) { // the initial orders took no stock
      book(Condition.STOCK, new StockKey(line.supplier(), line.item()), -line.quantity());
    }
  }

  private void bookOrderNumbers(District district) {
    DistrictKey key = district.id();
    long last = district.nextOrder() - 1L;
    book(Condition.NEXT_ORDER, key, last - lastOrders.getOrDefault(key, 0));
    IntSummaryStatistics numbers = newOrdersOf(key);
    if (numbers.getCount() > 0) {
      book(Condition.NEXT_ORDER, key.order(numbers.getMax()), last - numbers.getMax());
      book(Condition.NO_GAPS, key, numbers.getMin() + numbers.getCount() - 1 - numbers.getMax());
    }
  }

  private void bookDeliveredAmount(OrderKey order, CustomerKey buyer) {
    long amount = deliveredAmounts.getOrDefault(order, 0L);
    book(Condition.BALANCE_HISTORY, buyer, -amount);
    book(Condition.BALANCE_PAID, buyer, -amount);
  }

  private void bookRowCounts(Counts counts) {
    long warehouses = scale.warehouses();
    long customers = warehouses * Scale.DISTRICTS * scale.customers();
    bookRowCount(Item.class, scale.items(), Counts.Count.ZERO);
    bookRowCount(Stock.class, warehouses * scale.items(), Counts.Count.ZERO);
    bookRowCount(Customer.class, customers, Counts.Count.ZERO);
    bookRowCount(Order.class, customers, counts.of(Kind.NEW_ORDER));
    bookRowCount(History.class, customers, counts.of(Kind.PAYMENT));
    bookRowCount(DeliveryResult.class, 0, counts.of(Kind.ENQUEUE));
  }

  /** Each failed call may have committed one more row. */
  private void bookRowCount(Class<?> table, long initial, Counts.Count inserts) {
    long extra = rowCounts.getOrDefault(table, 0L) - initial - inserts.commits();
    if (extra < 0 || extra > inserts.failures()) {
      book(Condition.ROW_COUNT, table.getSimpleName(), extra);
    }
  }

  private IntSummaryStatistics newOrdersOf(DistrictKey district) {
    return newOrders.computeIfAbsent(district, any -> new IntSummaryStatistics());
  }

  private void book(Condition condition, Object key, long amount) {
    Map<Object, Long> open = balances.computeIfAbsent(condition, any -> new HashMap<>());
    open.merge(key, amount, Long::sum);
    open.remove(key, 0L);
  }
}
