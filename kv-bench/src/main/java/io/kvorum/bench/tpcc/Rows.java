// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import java.time.Instant;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of all tables. The component {@code id} is the primary key. Amounts are in cents, and
 * taxes and discounts in basis points.
 */
public final class Rows {

  /** The length of one district's part of {@link Stock#labels}. */
  public static final int LABEL_LENGTH = 24;

  static final String BAD_CREDIT = "BC";
  static final int MAX_NOTES_LENGTH = 500;

  private Rows() {}

  public record DistrictKey(int warehouse, int district) {
    public CustomerKey customer(int customer) {
      return new CustomerKey(warehouse, district, customer);
    }

    public OrderKey order(int number) {
      return new OrderKey(warehouse, district, number);
    }
  }

  public record CustomerKey(int warehouse, int district, int customer) {
    public DistrictKey parent() {
      return new DistrictKey(warehouse, district);
    }
  }

  public record OrderKey(int warehouse, int district, int number) {
    DistrictKey parent() {
      return new DistrictKey(warehouse, district);
    }

    LineKey line(int line) {
      return new LineKey(warehouse, district, number, line);
    }
  }

  public record LineKey(int warehouse, int district, int number, int line) {
    OrderKey parent() {
      return new OrderKey(warehouse, district, number);
    }
  }

  public record StockKey(int warehouse, int item) {}

  /** Identifies a payment or a delivery. */
  public record EventKey(int warehouse, long serial) {}

  public record Address(String street1, String street2, String city, String state, String zip) {}

  public record Item(int id, int image, String name, long price, String notes) {}

  public record Warehouse(int id, String name, Address address, int tax, long revenue) {
    Warehouse afterPayment(long amount) {
      return new Warehouse(id, name, address, tax, revenue + amount);
    }
  }

  public record District(
      DistrictKey id, String name, Address address, int tax, long revenue, int nextOrder) {
    District afterPayment(long amount) {
      return new District(id, name, address, tax, revenue + amount, nextOrder);
    }

    District afterOrder() {
      return new District(id, name, address, tax, revenue, nextOrder + 1);
    }
  }

  public record Customer(
      CustomerKey id,
      String first,
      String middle,
      String last,
      Address address,
      String phone,
      Instant since,
      String credit,
      long creditLimit,
      int discount,
      long balance,
      long paid,
      int payments,
      int deliveries,
      String notes) {

    /** A customer with bad credit also gets a note of the payment. */
    public Customer afterPayment(DistrictKey at, long amount) {
      String text = notes;
      if (credit.equals(BAD_CREDIT)) {
        text = amount + " at " + at.warehouse() + "/" + at.district() + "; " + notes;
        text = text.substring(0, Math.min(text.length(), MAX_NOTES_LENGTH));
      }
      return with(balance - amount, paid + amount, payments + 1, deliveries, text);
    }

    Customer afterDelivery(long amount) {
      return with(balance + amount, paid, payments, deliveries + 1, notes);
    }

    private Customer with(long balance, long paid, int payments, int deliveries, String notes) {
      return new Customer(
          id,
          first,
          middle,
          last,
          address,
          phone,
          since,
          credit,
          creditLimit,
          discount,
          balance,
          paid,
          payments,
          deliveries,
          notes);
    }
  }

  public record History(
      EventKey id, int district, CustomerKey payer, Instant entered, long amount, String notes) {}

  /** Marks an order that awaits delivery. */
  public record NewOrder(OrderKey id) {}

  public record Order(
      OrderKey id,
      int customer,
      Instant entered,
      @Nullable Integer carrier,
      int lines,
      boolean allLocal) {
    CustomerKey buyer() {
      return id.parent().customer(customer);
    }

    Stream<LineKey> lineKeys() {
      return IntStream.rangeClosed(1, lines).mapToObj(id::line);
    }

    Order afterDelivery(int carrier) {
      return new Order(id, customer, entered, carrier, lines, allLocal);
    }
  }

  public record OrderLine(
      LineKey id,
      int item,
      int supplier,
      @Nullable Instant delivered,
      int quantity,
      long amount,
      String label) {
    OrderLine afterDelivery(Instant time) {
      return new OrderLine(id, item, supplier, time, quantity, amount, label);
    }
  }

  public record Stock(
      StockKey id,
      int quantity,
      String labels,
      long sold,
      int orders,
      int remoteOrders,
      String notes) {
    /** Stock that would fall below 10 is replenished by 91. */
    Stock afterSale(int count, int toWarehouse) {
      int rest = quantity - count;
      int remote = toWarehouse == id.warehouse() ? 0 : 1;
      return new Stock(
          id,
          rest < 10 ? rest + 91 : rest,
          labels,
          sold + count,
          orders + 1,
          remoteOrders + remote,
          notes);
    }

    String label(int district) {
      return labels.substring((district - 1) * LABEL_LENGTH, district * LABEL_LENGTH);
    }
  }

  /** A queued request to deliver the oldest order of each district of a warehouse. */
  public record DeliveryJob(EventKey id, int carrier, Instant entered) {}

  /** The number of orders that a job delivered. */
  public record DeliveryResult(EventKey id, int orders) {}
}
