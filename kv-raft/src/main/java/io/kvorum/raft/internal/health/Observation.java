// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.health;

/** Where the parts of a replica record their timings and counts. */
public record Observation(TimeObservers times, Counts counts, LostLeases lostLeases) {

  public Observation() {
    this(new TimeObservers(), new Counts(), new LostLeases());
  }
}
