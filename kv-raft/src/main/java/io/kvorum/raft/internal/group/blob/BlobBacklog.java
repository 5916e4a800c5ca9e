// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.Blob;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The blobs that the store of one group refers to and this node lacks. {@link BlobRepair} fetches
 * them in passes; any thread may query the progress.
 *
 * <p>A lost blob is not waited for. Each pass asks for it again, and the blob stays lost while a
 * member is silent. Other members may have it, so a change of the members takes the verdict back.
 */
public final class BlobBacklog {

  private static final Logger LOG = LoggerFactory.getLogger(BlobBacklog.class);

  private final String replica;
  private final LongSupplier applied;
  private final Supplier<Set<String>> others;
  private final LongSupplier nanoTime;
  private final ShortLock lock = new ShortLock();

  // Guarded by lock.
  private final Set<Blob> wanted = new LinkedHashSet<>();
  private final Set<Blob> lost = new HashSet<>();
  private Set<String> asked = Set.of();
  private long passIndex = -1;
  private long heldIndex = -1;
  private long awaitedIndex = -1;
  private long wantedSinceNanos;
  private int reportedLost;

  /**
   * @param replica its name in the log
   * @param applied the index up to which the store has the log
   * @param others the other members
   * @param nanoTime as System.nanoTime
   */
  public BlobBacklog(
      String replica, LongSupplier applied, Supplier<Set<String>> others, LongSupplier nanoTime) {
    this.replica = replica;
    this.applied = applied;
    this.others = others;
    this.nanoTime = nanoTime;
  }

  /**
   * Whether a pass that began at or after this log index got all blobs, and no later pass has
   * lacked any for longer than the grace. A replica often gets the newest blobs after their
   * references.
   */
  public boolean isDone(long index, Duration grace) {
    try (var _ = lock.hold()) {
      return heldIndex >= index
          && (wanted.isEmpty() || nanoTime.getAsLong() - wantedSinceNanos < grace.toNanos());
    }
  }

  /** The number of blobs that the newest pass has still to fetch. */
  public int wanted() {
    try (var _ = lock.hold()) {
      return wanted.size();
    }
  }

  /** The number of blobs that no member holds. */
  public int lost() {
    try (var _ = lock.hold()) {
      return lost.size();
    }
  }

  /** Removes the blobs that the current members do not hold. */
  public void dropLost(Set<Blob> blobs) {
    Set<String> members = others.get();
    try (var _ = lock.hold()) {
      if (members.equals(asked)) {
        blobs.removeAll(lost);
      }
    }
  }

  /** Notes that the blobs up to a log index are waited for; returns whether that index is new. */
  public boolean await(long index) {
    try (var _ = lock.hold()) {
      boolean isNews = index > Math.max(awaitedIndex, heldIndex);
      awaitedIndex = Math.max(awaitedIndex, index);
      return isNews;
    }
  }

  boolean isAwaited() {
    try (var _ = lock.hold()) {
      return awaitedIndex > heldIndex;
    }
  }

  /** The store referred to no blob at this log index, so no pass is needed. */
  public void noneAt(long index) {
    try (var _ = lock.hold()) {
      heldIndex = Math.max(heldIndex, index);
    }
  }

  /**
   * Begins a pass.
   *
   * @param search finds the blobs that are missing
   * @return the blobs to ask for, the lost ones last
   */
  List<Blob> begin(Supplier<Set<Blob>> search) {
    long index = applied.getAsLong();
    Set<String> members = others.get();
    Set<Blob> missing = search.get();
    try (var _ = lock.hold()) {
      passIndex = index;
      lost.retainAll(members.equals(asked) ? missing : Set.of());
      asked = members;
      if (wanted.isEmpty()) {
        wantedSinceNanos = nanoTime.getAsLong();
      }
      wanted.clear();
      wanted.addAll(missing);
      wanted.removeAll(lost);
      endIfDone();
      return Stream.concat(wanted.stream(), lost.stream()).toList();
    }
  }

  /** Records that a blob of this pass is now here, or is lost. */
  void settle(Blob blob, boolean isHere) {
    try (var _ = lock.hold()) {
      wanted.remove(blob);
      if (isHere) {
        lost.remove(blob);
      } else {
        lost.add(blob);
      }
      endIfDone();
    }
  }

  private void endIfDone() {
    if (!wanted.isEmpty()) {
      return;
    }
    heldIndex = Math.max(heldIndex, passIndex);
    if (lost.size() > reportedLost) {
      LOG.warn(
          "{}: some large values can no longer be read: {} blobs are missing on all members. Write"
              + " the affected values again, or delete them",
          replica,
          lost.size());
    }
    reportedLost = lost.size();
  }
}
