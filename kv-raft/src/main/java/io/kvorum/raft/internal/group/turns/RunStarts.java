// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;

/**
 * Where a run can begin. Futures complete on threads that must not be held up.
 *
 * @param <S> the start state of a run
 */
public interface RunStarts<S> {

  /** At the newest state. */
  CompletableFuture<S> begin(Deadline deadline);

  /** As a first run does, on a state that may be a little older. */
  CompletableFuture<S> beginFirst(Deadline deadline);

  /** At a timestamp at which this process has read the group of a key before. */
  S at(byte[] key, long readTs);

  /** The group that holds a key. */
  Arbiter groupOf(byte[] key);
}
