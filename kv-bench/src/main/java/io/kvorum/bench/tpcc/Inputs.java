// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.bench.tpcc.Rows.Customer;
import io.kvorum.bench.tpcc.Rows.CustomerKey;
import io.kvorum.bench.tpcc.Rows.District;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.EventKey;
import io.kvorum.bench.tpcc.Rows.History;
import io.kvorum.bench.tpcc.Rows.Order;
import io.kvorum.bench.tpcc.Rows.OrderKey;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import io.kvorum.bench.tpcc.Rows.StockKey;
import io.kvorum.bench.tpcc.Rows.Warehouse;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The inputs of the transactions, with the business rules that all databases share. */
public final class Inputs {

  private static final int BASIS_POINTS = 10_000;

  private Inputs() {}

  /** One item of a purchase; lines count from 1. */
  public record Position(int line, int item, int supplier, int quantity) {
    StockKey stock() {
      return new StockKey(supplier, item);
    }

    public OrderLine toRow(OrderKey order, long price, String label) {
      return new OrderLine(
          order.line(line), item, supplier, null, quantity, quantity * price, label);
    }
  }

  /**
   * The input of New-Order.
   *
   * @param positions of distinct items in ascending order, so that row locks cannot deadlock
   */
  public record Purchase(CustomerKey buyer, List<Position> positions, Instant time) {
    public Order toRow(OrderKey key) {
      boolean allLocal = positions.stream().allMatch(each -> each.supplier() == key.warehouse());
      return new Order(key, buyer.customer(), time, null, positions.size(), allLocal);
    }

    /** Returns the price of an order after discount and tax. */
    public static long total(List<OrderLine> lines, int discount, int tax) {
      long net = lines.stream().mapToLong(OrderLine::amount).sum();
      return net * (BASIS_POINTS - discount) * (BASIS_POINTS + tax) / BASIS_POINTS / BASIS_POINTS;
    }
  }

  /** Selects a customer by last name, or by number if the name is null. */
  public record CustomerQuery(DistrictKey home, int number, @Nullable String lastName) {
    /** Chooses among the matching customers, which are sorted by first name. */
    public static Customer middle(List<Customer> matches) {
      return matches.get((matches.size() - 1) / 2);
    }
  }

  /** The input of Payment. */
  public record Payment(
      long serial, DistrictKey at, CustomerQuery payer, long amount, Instant time) {
    public History toRow(Warehouse warehouse, District district, Customer customer) {
      return new History(
          new EventKey(at.warehouse(), serial),
          at.district(),
          customer.id(),
          time,
          amount,
          warehouse.name() + ", " + district.name());
    }
  }
}
