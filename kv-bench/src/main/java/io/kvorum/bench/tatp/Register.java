// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tatp;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The four tables and their calls on one system: a mobile network's register of subscribers. Each
 * call is one serializable, durable transaction, and blocks. Thread-safe.
 */
public interface Register {

  /** A phone's owner. The number is unique. */
  record Subscriber(
      int id,
      String number,
      int flags,
      String digits,
      String codes,
      long exchange,
      long location) {}

  /** One of a subscriber's four kinds of access, or of facility. */
  record ServiceKey(int subscriber, int kind) {}

  /** A way into the network. */
  record NetworkAccess(ServiceKey id, int channel, int quality, String code, String label) {}

  /** A service that a subscriber has booked. */
  record Facility(ServiceKey id, boolean active, int errors, int setting, String label) {}

  /** A facility, and the hour at which its forwarding starts. */
  record ForwardingKey(int subscriber, int kind, int startHour) {}

  /** The number to which calls are forwarded. */
  record Forwarding(ForwardingKey id, int endHour, String destination) {}

  /** Inserts rows of one table in one transaction. */
  void insert(List<? extends Record> rows);

  /** Called once, after the initial rows are inserted. */
  default void afterLoad() {}

  /** Reads a row by its key. */
  @Nullable Subscriber subscriber(int id);

  /** Reads a row by the unique index. */
  @Nullable Subscriber subscriberWith(String number);

  /** Reads a row by its key. */
  @Nullable NetworkAccess networkAccess(ServiceKey key);

  /** Returns the destinations that cover these hours, in order; none if the facility is off. */
  List<String> destinations(ServiceKey facility, int startHour, int endHour);

  /**
   * Sets the subscriber's flags and the facility's setting. Returns whether the facility exists.
   */
  boolean configure(ServiceKey facility, int flags, int setting);

  /** Sets a subscriber's location. Returns whether the number exists. */
  boolean relocate(String number, long location);

  /** Adds a forwarding. Returns false if it exists, or if its facility does not. */
  boolean forward(String number, int kind, int startHour, int endHour, String destination);

  /** Deletes a forwarding. Returns whether it existed. */
  boolean stopForwarding(String number, int kind, int startHour);
}
