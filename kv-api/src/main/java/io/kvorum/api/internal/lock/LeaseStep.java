// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.lock;

import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;

/**
 * One change of one entry of a lease. An entry is a claim to a lock, or an announced key. A step
 * that is carried out twice has the same effect as when it is carried out once. The arrays are not
 * copied.
 */
public sealed interface LeaseStep {

  /** The id of the entry. */
  UUID entry();

  /**
   * Takes a free seat of a lock, or finds the seat that the entry was given.
   *
   * @param waits whether the entry joins the queue if all seats are taken
   * @param since the timestamp of the entry's ticket; 0 for none
   */
  record Acquire(UUID entry, String lock, int permits, String holder, boolean waits, long since)
      implements LeaseStep {}

  /** Makes a seat live as long as the lease, if the entry still owns it. */
  record Keep(UUID entry, String lock, int permits, int seat) implements LeaseStep {}

  /**
   * Leaves the queue or the seat, which passes to the first waiter.
   *
   * @param since as in {@link Acquire}
   */
  record Release(UUID entry, String lock, int permits, long since) implements LeaseStep {}

  /**
   * Writes a value that lives as long as the lease.
   *
   * @param overwrites if false, a different value of the key is not replaced
   */
  record Announce(UUID entry, byte[] key, byte[] value, boolean overwrites) implements LeaseStep {

    @Override
    public boolean equals(Object o) {
      return o instanceof Announce other
          && entry.equals(other.entry)
          && Arrays.equals(key, other.key)
          && Arrays.equals(value, other.value)
          && overwrites == other.overwrites;
    }

    @Override
    public int hashCode() {
      return Objects.hash(entry, Arrays.hashCode(key), Arrays.hashCode(value), overwrites);
    }
  }

  /** Deletes an announced value, unless it was replaced. */
  record Withdraw(UUID entry, byte[] key, byte[] value) implements LeaseStep {

    @Override
    public boolean equals(Object o) {
      return o instanceof Withdraw other
          && entry.equals(other.entry)
          && Arrays.equals(key, other.key)
          && Arrays.equals(value, other.value);
    }

    @Override
    public int hashCode() {
      return Objects.hash(entry, Arrays.hashCode(key), Arrays.hashCode(value));
    }
  }

  /** Whether the step may increase the amount of stored data. */
  default boolean adds() {
    return this instanceof Acquire || this instanceof Announce;
  }
}
