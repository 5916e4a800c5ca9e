// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.runtime.Ticker;

/** Where the parts of a replica record their timings and counts. */
public record Observation(TimeObservers times, Counts counts, LostLeases lostLeases) {

  public Observation(Ticker ticker) {
    this(new TimeObservers(ticker), new Counts(), new LostLeases());
  }
}
