// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.whole;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * A system's table of purchases, with indexes by receipt, by customer and time, and by time. Each
 * job takes the way that the system's users would take. Thread-safe.
 */
public interface Purchases {

  /** The rows of a page. */
  int PAGE = 20;

  /** A row. */
  record Purchase(
      long id,
      String receipt,
      int customer,
      Instant created,
      long cents,
      String email,
      String address,
      int revision) {}

  /** A folder whose files the system can read and write. */
  Path folder();

  /** Adds the rows of a CSV file with a header. */
  void importFrom(Path file);

  /** Writes all rows to a new CSV file with a header. */
  void exportTo(Path file);

  long sumOfCents();

  /** Builds an index by email, while the table can be written. */
  void addIndex();

  /** Raises the revision of each row. Returns their number. */
  long backfill();

  /** Returns the number of removed rows. */
  long removeBefore(Instant time);

  /** Drops the index by email if it exists, and does the upkeep that the system needs. */
  void tidy();

  boolean exists(long id);

  /** Raises the revision of one row. Returns false if there is none. */
  boolean revise(long id);

  /** The customer's oldest purchases. */
  List<Purchase> page(int customer);
}
