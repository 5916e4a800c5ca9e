// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

/**
 * The size of the initial database.
 *
 * @param percent of the specification's 100,000 items, and of its 3,000 customers per district
 */
public record Scale(int warehouses, int percent) {

  /** Districts per warehouse. */
  public static final int DISTRICTS = 10;

  /** About 210,000 rows. */
  public static final Scale DEFAULT = new Scale(4, 10);

  int items() {
    return 1_000 * percent;
  }

  /** Per district. Each customer starts with one order and one payment. */
  int customers() {
    return 30 * percent;
  }

  /** The initial orders of a district that are already delivered. */
  int deliveredOrders() {
    return 21 * percent;
  }

  int lastNames() {
    return 10 * percent;
  }

  @Override
  public String toString() {
    return warehouses
        + (warehouses == 1 ? " warehouse" : " warehouses")
        + " with "
        + percent
        + " % of the rows";
  }
}
