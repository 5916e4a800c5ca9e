// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.UploadChecksum;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One value on its way into the log, in parts. One part is under way at a time, so a stream costs
 * the memory of one part wherever it passes, and the bound of a node on what is in flight counts
 * all of them. One thread.
 */
public final class LargeWrite {

  /** The length of every chunk but the last. */
  public static final int CHUNK_BYTES = 240 * 1024;

  /**
   * The most chunks in a part: well below the longest command, which every part must fit, and as a
   * log entry just below a MiB, for the reason that {@code ProposalBatcher} gives.
   */
  public static final int PART_CHUNKS = 4;

  private static final Logger LOG = LoggerFactory.getLogger(LargeWrite.class);
  private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(10);
  private static final long LOCKED_NANOS = Duration.ofMillis(20).toNanos();

  private final GroupWrites writes;
  private final Duration timeout;
  private final StreamTarget target;
  private final InputStream value;

  private long upload;
  private long chunks;
  private long length;
  private int checksum;
  private boolean ended;

  LargeWrite(GroupWrites writes, Duration timeout, StreamTarget target, InputStream value) {
    this.writes = writes;
    this.timeout = timeout;
    this.target = target;
    this.value = value;
  }

  Commit run() {
    List<byte[]> part = read();
    if (ended && bytes(part) <= writes.maxValueBytes()) {
      Request whole = target.whole(joined(part));
      return patiently(timeout, deadline -> writes.submit(whole, deadline), writes.scheduler());
    }
    try {
      for (; !part.isEmpty(); part = ended ? List.of() : read()) {
        send(part);
      }
      return finish();
    } catch (OutcomeUnknownException e) {
      throw e; // of the last step: it may still make the value visible
    } catch (Throwable e) { // the stream may throw a checked exception undeclared
      abort(writes, upload);
      throw e;
    }
  }

  /** The next chunks of the value, all full but perhaps the last one; none at its end. */
  private List<byte[]> read() {
    List<byte[]> part = new ArrayList<>(PART_CHUNKS);
    try {
      while (!ended && part.size() < PART_CHUNKS) {
        byte[] chunk = value.readNBytes(CHUNK_BYTES);
        ended = chunk.length < CHUNK_BYTES;
        if (chunk.length > 0) {
          part.add(chunk);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the value's stream failed; nothing was written", e);
    }
    return part;
  }

  private void send(List<byte[]> part) {
    Request request =
        new Request.Upload(upload, chunks, part, writes.uploadTimeToLive().toMillis());
    Commit accepted;
    try {
      accepted =
          patiently(timeout, deadline -> writes.submit(request, deadline), writes.scheduler());
    } catch (OutcomeUnknownException e) {
      throw new UnavailableException(
          "timed out uploading a large value; the value was not written: " + e.getMessage(), e);
    }
    upload = upload == 0 ? accepted.timestamp() : upload;
    for (byte[] chunk : part) {
      chunks++;
      length += chunk.length;
      checksum = UploadChecksum.next(checksum, chunk);
    }
  }

  private Commit finish() {
    Request request = target.finish(upload, chunks, length, checksum);
    return patiently(timeout, deadline -> writes.submit(request, deadline), writes.scheduler());
  }

  /** Tells the log at once that nothing more will come; otherwise the log finds out by itself. */
  static void abort(GroupWrites writes, long upload) {
    if (upload == 0) {
      return;
    }
    try {
      var _ =
          writes.submit(
              new Request.AbortUpload(upload), writes.scheduler().deadline(ABORT_TIMEOUT));
    } catch (KvException e) {
      LOG.debug("could not abort an upload; its data will be deleted when it expires", e);
    }
  }

  /** A way into the log. */
  interface Way {
    GroupWrites.Submitted submit(Deadline deadline);
  }

  /**
   * Waits while too much is in flight, or a transaction locks the key, until the deadline; an
   * attempt refused for these reasons has changed nothing.
   */
  static Commit patiently(Duration timeout, Way way, Ticker ticker) {
    Deadline deadline = ticker.deadline(timeout);
    while (true) {
      try {
        return Waiting.forRoom(deadline, ticker, () -> way.submit(deadline).await());
      } catch (KeyLockedException e) {
        if (deadline.remainingNanos() <= LOCKED_NANOS) {
          throw e;
        }
        ticker.pause(LOCKED_NANOS, "while waiting for a transaction to unlock the key");
      }
    }
  }

  private static long bytes(List<byte[]> part) {
    return part.stream().mapToLong(chunk -> chunk.length).sum();
  }

  private static byte[] joined(List<byte[]> part) {
    byte[] all = new byte[(int) bytes(part)];
    int at = 0;
    for (byte[] chunk : part) {
      System.arraycopy(chunk, 0, all, at, chunk.length);
      at += chunk.length;
    }
    return all;
  }
}
