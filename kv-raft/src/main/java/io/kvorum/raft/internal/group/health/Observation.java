// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.runtime.Ticker;

/** Where the parts of a replica record their timings and counts. */
public record Observation(
    TimeObservers times,
    Counts counts,
    LostLeases lostLeases,
    RecentFsyncs fsyncs,
    RecentEntries entries) {

  /**
   * @param name of the replica or client, for the log
   */
  public Observation(String name, Ticker ticker) {
    this(name, ticker, new RecentEntries());
  }

  private Observation(String name, Ticker ticker, RecentEntries entries) {
    this(
        new TimeObservers(ticker, entries::add),
        new Counts(),
        new LostLeases(),
        new RecentFsyncs(name, ticker),
        entries);
  }
}
