// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

/** The kinds of transaction. */
public enum Kind {
  NEW_ORDER,
  PAYMENT,
  ORDER_STATUS,
  STOCK_LEVEL,
  /** A terminal enqueues a delivery. */
  ENQUEUE,
  /** A worker executes a delivery. */
  DELIVERY
}
