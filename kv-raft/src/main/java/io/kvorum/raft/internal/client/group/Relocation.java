// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValue;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.blob.BlobStore;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Moves the bytes of large values that went through the log into blob files, one value at a time,
 * while all values stay readable and writable. Thread-safe.
 */
public final class Relocation {

  private static final Duration BLOB_TIMEOUT = Duration.ofMinutes(1);

  private final LargeReads reads;
  private final GroupWrites writes;
  private final Executor threads;

  private @Nullable Progress progress; // guarded by this; null: no run is active or unreported

  /**
   * @param threads may wait for long
   */
  public Relocation(LargeReads reads, GroupWrites writes, Executor threads) {
    this.reads = reads;
    this.writes = writes;
    this.threads = threads;
  }

  /**
   * The progress of a run.
   *
   * @param problem why the run has ended early; null: it has not
   */
  public record Progress(
      long values, long bytes, boolean isRunning, @Nullable RuntimeException problem) {}

  /**
   * Begins a run if none is under way, or reports its progress. The end of a run is reported once.
   */
  public synchronized Progress run() {
    Progress now = progress;
    if (now == null) {
      now = new Progress(0, 0, true, null);
      threads.execute(this::moveAll);
    }
    progress = now.isRunning() ? now : null;
    return now;
  }

  private synchronized void tell(Progress now) {
    progress = now;
  }

  private void moveAll() {
    long values = 0;
    long bytes = 0;
    RuntimeException problem = null;
    try {
      Optional<LargeReference> next = next(-1);
      for (; next.isPresent(); next = next(next.get().id())) {
        if (move(next.get())) {
          values++;
          bytes += next.get().length();
          tell(new Progress(values, bytes, true, null));
        }
      }
    } catch (RuntimeException e) {
      problem = e; // reported to the caller
    }
    tell(new Progress(values, bytes, false, problem));
  }

  private Optional<LargeReference> next(long after) {
    return BlobReads.nextInStore(reads.store(), after, BlobStore.BLOB_BYTES);
  }

  /* Returns false if the value can no longer be read. */
  private boolean move(LargeReference large) {
    try (LargeValue value = reads.openInStore(large)) {
      if (value != null) {
        var _ = writes.replace(large.id(), value, BLOB_TIMEOUT);
      }
      return value != null;
    } catch (UnavailableException e) {
      if (isInStore(large)) {
        throw e;
      }
      return false;
    }
  }

  private boolean isInStore(LargeReference large) {
    try (LargeValue value = reads.openInStore(large)) {
      return value != null;
    }
  }

  /**
   * The place of an upload.
   *
   * @param replaced has the bytes in the store
   */
  record Place(long replaced) implements StreamTarget {

    @Override
    public Request whole(byte[] value) {
      throw new IllegalStateException(
          "internal error: tried to move a value to blob files although it fits in one log entry");
    }

    @Override
    public Request finish(long upload, long pieces, long length, int checksum) {
      return new Request.ReplaceUpload(upload, replaced, pieces, length, checksum);
    }
  }
}
