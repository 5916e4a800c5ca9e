// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.raft.internal.runtime.Pacing;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/*
 * Implementation notes. A deployment restarts one node after the other. The node that was started
 * last will not be stopped again, so choosing it saves hand-overs. But while its JVM still compiles,
 * it would slow down all calls.
 */
/** Chooses the replica that takes over from a leader. */
final class Successors {

  /** A replica that has run for less is still warming up. */
  static final long WARM_MILLIS = 60_000;

  /** Under load, replicas that keep up differ by the entries that are under way. */
  static final long ENTRIES_UNDER_WAY = 2L * Pacing.MOST;

  /**
   * A replica that could lead.
   *
   * @param runsMillis since its start
   */
  record Candidate(String id, long entriesBehind, long runsMillis) {

    private long age() {
      return runsMillis > 0 ? runsMillis : Long.MAX_VALUE;
    }

    private boolean isCold() {
      return age() < WARM_MILLIS;
    }
  }

  private Successors() {}

  /** Among those that keep up: the youngest that is warm, or else the oldest. */
  static Optional<String> best(Collection<Candidate> all) {
    long least = all.stream().mapToLong(Candidate::entriesBehind).min().orElse(0);
    return all.stream()
        .filter(one -> one.entriesBehind() - least <= ENTRIES_UNDER_WAY)
        .min(
            Comparator.comparing(Candidate::isCold)
                .thenComparingLong(one -> one.isCold() ? -one.age() : one.age())
                .thenComparingLong(Candidate::entriesBehind)
                .thenComparing(Candidate::id))
        .map(Candidate::id);
  }
}
