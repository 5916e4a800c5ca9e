// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.internal.call.ShortLock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All checkpoints that are held for other replicas. Without them a replica could stay away for
 * ever: when its copy has arrived, the log behind it would be gone, and the next copy begins.
 *
 * <p>Thread-safe.
 */
final class HeldCheckpoints {

  private static final Logger LOG = LoggerFactory.getLogger(HeldCheckpoints.class);

  private final BooleanSupplier room;
  private final Runnable onLetGo;
  private final ShortLock lock = new ShortLock();

  // Guarded by lock.
  private final List<HeldCheckpoint> held = new ArrayList<>();
  private boolean full; // it was said

  /**
   * @param room whether the disk has room for the held checkpoints and log
   * @param onLetGo called when the disk has no room, and nothing is held any more
   */
  HeldCheckpoints(BooleanSupplier room, Runnable onLetGo) {
    this.room = room;
    this.onLetGo = onLetGo;
  }

  void add(HeldCheckpoint one) {
    try (var _ = lock.hold()) {
      held.add(one);
    }
    checkRoom();
  }

  void remove(HeldCheckpoint one) {
    try (var _ = lock.hold()) {
      held.remove(one);
    }
  }

  boolean contains(HeldCheckpoint one) {
    try (var _ = lock.hold()) {
      return held.contains(one);
    }
  }

  /** Whether a checkpoint is being copied. */
  boolean isBeingCopied(Path checkpoint) {
    try (var _ = lock.hold()) {
      return held.stream().anyMatch(each -> each.isBeingCopied() && each.dir().equals(checkpoint));
    }
  }

  /** The first entry of the log that has to stay; the highest number if none has. */
  long firstKept() {
    try (var _ = lock.hold()) {
      return held.stream().mapToLong(HeldCheckpoint::firstKept).min().orElse(Long.MAX_VALUE);
    }
  }

  /** Releases all holds when the disk has no room for them. */
  void checkRoom() {
    boolean roomy = room.getAsBoolean();
    try (var _ = lock.hold()) {
      if (roomy) {
        full = false;
        return;
      }
      if (held.isEmpty()) {
        return;
      }
      if (!full) {
        LOG.warn(
            "disk space is low, so this node no longer keeps old Raft log entries for lagging"
                + " replicas. Those replicas may have to copy all data again. Free up disk space"
                + " on this node. Affected: {}",
            held);
        full = true;
      }
      held.clear();
    }
    onLetGo.run();
  }
}
