// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import java.util.List;
import java.util.stream.Stream;

/**
 * One call of one client: its observations and its changes.
 *
 * <p>Example: {@link History}.
 *
 * @param client the client that made the call
 * @param kind the kind of the call
 * @param invokedAt {@link System#nanoTime} just before the call
 * @param completedAt the same clock just after the call, or when the caller gave up waiting
 * @param outcome how the call ended; the observations of a refused or unknown call are not checked,
 *     unless the call is a transaction with a {@code readTs}
 * @param promise the promise of the call's reads
 * @param readTs the timestamp that the call read at, {@link #NO_TIMESTAMP} if not known
 * @param commitTs the timestamp of its changes, {@link #NO_TIMESTAMP} if not known or there are
 *     none
 * @param observations the data that the call has read; for a transaction, only reads of the store,
 *     not reads of its own writes
 * @param effects its changes, in their order: the last change of a key wins
 */
public record Operation(
    String client,
    Kind kind,
    long invokedAt,
    long completedAt,
    Outcome outcome,
    ReadPromise promise,
    long readTs,
    long commitTs,
    List<Observation> observations,
    List<Effect> effects) {

  /** Marks an unknown timestamp. */
  public static final long NO_TIMESTAMP = -1;

  public Operation {
    if (client.isEmpty() || completedAt < invokedAt) {
      throw new IllegalArgumentException(
          "invalid operation in the test history: it needs a client name and must not end before"
              + " it starts; got client \""
              + client
              + "\", invoked at "
              + invokedAt
              + ", completed at "
              + completedAt);
    }
    observations = List.copyOf(observations);
    effects = List.copyOf(effects);
  }

  /**
   * Whether the call certainly changed something: it was acknowledged, or its timestamp was seen.
   */
  boolean isCommitted() {
    return !effects.isEmpty()
        && (outcome == Outcome.OK || (outcome == Outcome.UNKNOWN && commitTs != NO_TIMESTAMP));
  }

  /** Whether the call may have changed something, and its outcome is unknown. */
  boolean isDoubtful() {
    return outcome == Outcome.UNKNOWN && commitTs == NO_TIMESTAMP && !effects.isEmpty();
  }

  /** Whether this call certainly ended before the other call began. */
  boolean precedes(Operation other) {
    return outcome != Outcome.UNKNOWN && completedAt < other.invokedAt;
  }

  boolean touches(String key) {
    return effects.stream().anyMatch(effect -> effect.touches(key));
  }

  boolean deletes() {
    return effects.stream().anyMatch(effect -> !(effect instanceof Effect.Put));
  }

  /** Every key that the call has read or changed. */
  Stream<String> keys() {
    return Stream.concat(
        effects.stream()
            .flatMap(effect ->
                effect instanceof Effect.Put put
                    ? Stream.of(put.key())
                    : effect instanceof Effect.Delete delete
                        ? Stream.of(delete.key())
                        : Stream.empty()),
        observations.stream()
            .flatMap(seen ->
                seen instanceof Observation.Point point
                    ? Stream.of(point.key())
                    : ((Observation.Range) seen).entries().stream().map(e -> e.key())));
  }

  /** This call as a commit whose timestamp has become known. */
  Operation committedAt(long timestamp) {
    return new Operation(
        client,
        kind,
        invokedAt,
        completedAt,
        outcome,
        promise,
        readTs,
        timestamp,
        observations,
        effects);
  }
}
