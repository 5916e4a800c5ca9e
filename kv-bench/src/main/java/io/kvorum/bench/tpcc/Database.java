// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import io.kvorum.bench.tpcc.Inputs.CustomerQuery;
import io.kvorum.bench.tpcc.Inputs.Payment;
import io.kvorum.bench.tpcc.Inputs.Purchase;
import io.kvorum.bench.tpcc.Rows.DeliveryJob;
import io.kvorum.bench.tpcc.Rows.DistrictKey;
import io.kvorum.bench.tpcc.Rows.OrderLine;
import java.util.List;
import java.util.function.Consumer;

/**
 * The tables and transactions on one system. Transactions are serializable and durable, and retry
 * after a conflict for ten seconds. All calls block. Thread-safe.
 */
public interface Database {

  /** Stock-Level examines this many orders. */
  int RECENT_ORDERS = 20;

  /** Inserts rows of one table in one transaction. */
  void insert(List<? extends Record> rows);

  /** Called once, after the initial rows are inserted. */
  default void afterLoad() {}

  /**
   * Enters an order, and returns its total price.
   *
   * @throws UnknownItemException if an item does not exist; nothing was written
   */
  long newOrder(Purchase purchase);

  /** Books a payment, and returns the customer's new balance. */
  long payment(Payment payment);

  /** Returns the lines of a customer's latest order. */
  List<OrderLine> orderStatus(CustomerQuery query);

  /** Counts the items of a district's recent orders whose stock is below the threshold. */
  long stockLevel(DistrictKey district, int threshold);

  /** Enqueues a delivery. This process's workers must be running. */
  void enqueue(DeliveryJob job);

  /**
   * Starts workers that execute deliveries until they are closed. In each process they execute one
   * at a time per warehouse.
   *
   * @param onFailure receives each failed attempt; the job is then retried
   */
  AutoCloseable startWorkers(int warehouses, Consumer<RuntimeException> onFailure);

  /** Returns the number of unfinished deliveries of all processes. */
  long backlog();

  /** Returns the outcomes of this object's transactions so far. */
  Counts counts();

  /** Reads all rows. No transaction may be running. */
  void forEachRow(Consumer<Record> action);
}
