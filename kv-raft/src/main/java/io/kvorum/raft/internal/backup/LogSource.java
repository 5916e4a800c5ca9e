// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The checkpoints and the committed log of a group, on this node or on another one. */
public interface LogSource {

  /** Retains the log after a checkpoint, until the hold is closed. */
  interface Hold extends AutoCloseable {

    /** The log up to this index may be purged. To be called from time to time. */
    void reached(long index);

    @Override
    void close();
  }

  /** Cancels a running copy. */
  Cancellation closing();

  /** Whether the replica is known to keep up with its group. */
  boolean isReady();

  /** The histories of the group. */
  Lineage lineage();

  /** The last entry that can be read in the store; committed, therefore. */
  Commit applied();

  /** A timestamp that covers every acknowledged write. Fails without a majority of the group. */
  CompletableFuture<Long> newest(Deadline deadline);

  /** Whether the log still has this entry, of this term. */
  boolean holds(LogPosition position) throws IOException;

  /** An entry of the log; null if the log does not have it any more. */
  LogReplay.@Nullable Entry entry(long index) throws IOException;

  /** The bytes of a blob of a large value; none if no replica has them. */
  InputStream open(Blob blob);

  /** A checkpoint of everything that is applied by now, to be copied. */
  CheckpointExport.Source open();

  /**
   * Opens a checkpoint to be copied, and gives the caller a hold on the log after the checkpoint.
   */
  CheckpointExport.Source open(Consumer<Hold> behind);

  /** Holds the log after the newest checkpoint; null if there is none. */
  @Nullable Hold hold();
}
