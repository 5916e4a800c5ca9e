// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

/**
 * The limits on the writes in flight, which all groups of a node share. Writes that wait for a
 * condition have the same limits, but are counted apart. Thread-safe.
 */
public final class WriteBudget {

  final WriteAdmission.Total inFlight;
  final WriteAdmission.Total delayed;

  public WriteBudget(int maxRequests, long maxBytes) {
    this.inFlight = new WriteAdmission.Total(maxRequests, maxBytes);
    this.delayed = new WriteAdmission.Total(maxRequests, maxBytes);
  }
}
