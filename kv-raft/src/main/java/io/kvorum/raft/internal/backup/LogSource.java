// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.checkpoint.CheckpointExport.Hold;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The checkpoints and the committed log of a group, on this node or on another one. */
public interface LogSource {

  /** Cancels a running copy. */
  Cancellation closing();

  /** Whether the replica is known to keep up with its group. */
  boolean isReady();

  /** The histories of the group. */
  Lineage lineage();

  /** The last entry that can be read in the store; committed, therefore. */
  Commit applied();

  /** A position at which everything up to a timestamp is applied. */
  default LogPosition awaitApplied(long ts, Deadline deadline) {
    while (true) {
      Commit applied = applied();
      if (applied.timestamp() >= ts) {
        return applied.position();
      } else if (deadline.hasPassed()) {
        throw new UnavailableException("timed out waiting for a replica to catch up", null);
      }
      deadline.ticker().pause(TimeUnit.MILLISECONDS.toNanos(20), "during a backup");
    }
  }

  /** A timestamp that covers every acknowledged write. Fails without a majority of the group. */
  CompletableFuture<Long> newest(Deadline deadline);

  /** Whether the log still has this entry, of this term. */
  boolean holds(LogPosition position) throws IOException;

  /** Whether the log is known to have leapt over this timestamp, while the group was stopped. */
  boolean wasSkipped(long ts);

  /** An entry of the log; null if the log does not have it any more. */
  LogReplay.@Nullable Entry entry(long index) throws IOException;

  /** The bytes of a blob of a large value; none if no replica has them. */
  InputStream open(Blob blob);

  /** A checkpoint of everything that is applied by now, to be copied. */
  default CheckpointExport.Source open() {
    return open(Hold::close);
  }

  /**
   * Opens a checkpoint to be copied, and gives the caller a hold on the log after the checkpoint.
   */
  CheckpointExport.Source open(Consumer<Hold> behind);

  /** Holds the log after the newest checkpoint; null if there is none. */
  @Nullable Hold hold();

  /** Notes that the group's state of this time can be restored. Only a replica has a backup age. */
  default void restores(Instant time) {}

  /** Has a replica close the archiver before itself, so that its last commits are archived. */
  default void attach(LogArchiver archiver) {}
}
