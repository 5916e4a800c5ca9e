// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the timestamp for a read that begins now. No commit ever lands at or below it afterwards.
 * The futures fail with UnavailableException at the deadline, and complete on threads that must not
 * be held up.
 *
 * <p>A group of a sharded store refuses keys that it does not hold. Only for {@link
 * ReadKeys.Ranges} does it leave that check to the caller.
 */
public interface TimestampSource {

  /** A timestamp that the application may see: it covers the commits of other keys too. */
  CompletableFuture<Long> find(ReadKeys keys, ReadOptions options, Deadline deadline);

  /** A timestamp that need not wait for the commits of other keys. */
  default CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    return find(keys, options, deadline)
        .thenApply(ts -> NarrowTimestamp.of(ts, () -> find(ReadKeys.all(), options, deadline)));
  }

  /** A linearizable timestamp: all earlier commits can be read there. */
  default CompletableFuture<Long> newest(Deadline deadline) {
    return find(ReadKeys.all(), ReadOptions.linearizable(), deadline);
  }

  /** Waits for {@link #newest}. */
  default long awaitNewest(Deadline deadline) {
    return Waiting.until(deadline, newest(deadline), UnavailableException::new);
  }
}
