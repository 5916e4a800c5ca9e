// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Commit;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.UploadChecksum;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.blob.BlobBudget;
import io.kvorum.raft.internal.group.blob.BlobReplicator;
import io.kvorum.raft.internal.group.blob.BlobStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One value whose bytes are stored beside the log, in blobs. The log gets a reference to each blob
 * once a majority of the voters holds it. A value that is not longer than one blob goes through the
 * log as a whole. One thread.
 */
final class BlobWrite {

  /* This many blobs are sent before the log refers to them. */
  private static final int REFERRED_AT_ONCE = 64;

  /* A shorter stream is not given the memory of a blob. */
  private static final int SHORT_BYTES = 64 * 1024;

  private final GroupWrites writes;
  private final BlobReplicator blobs;
  private final Duration timeout;
  private final StreamTarget target;
  private final InputStream value;

  private final List<BlobReplicator.Held> stored =
      new ArrayList<>(); // and the log does not refer to
  private long referredNanos;
  private long referredIndex; // of the log entry
  private long upload;
  private long referred;
  private long length;
  private int checksum;
  private boolean ended;

  BlobWrite(
      GroupWrites writes,
      BlobReplicator blobs,
      Duration timeout,
      StreamTarget target,
      InputStream value) {
    this.writes = writes;
    this.blobs = blobs;
    this.timeout = timeout;
    this.target = target;
    this.value = value;
  }

  Commit run() {
    BlobBudget.Share share = blobs.takeShare(writes.scheduler().deadline(timeout));
    try {
      byte[] first = read();
      if (ended) {
        target.onBuffered(first);
        return new LargeWrite(writes, timeout, target, new ByteArrayInputStream(first)).run();
      }
      refer(); // to none: the value begins in the log before its first blob is stored
      store(first, share);
    } catch (Throwable e) { // the stream may throw a checked exception undeclared
      LargeWrite.abort(writes, upload);
      throw e;
    } finally {
      share.release();
    }
    try {
      showProgress();
      while (!ended) {
        storeNext();
      }
      refer();
      return finish();
    } catch (OutcomeUnknownException e) {
      throw e; // of the last step: it may still make the value visible
    } catch (Throwable e) { // the stream may throw a checked exception undeclared
      LargeWrite.abort(writes, upload);
      throw e;
    }
  }

  private void storeNext() {
    writes.checkServing();
    BlobBudget.Share share = blobs.takeShare(writes.scheduler().deadline(timeout));
    try {
      byte[] next = read();
      if (next.length > 0) {
        store(next, share);
      }
    } finally {
      share.release();
    }
    showProgress();
  }

  /* Without signs of progress the log would abandon the upload. */
  private void showProgress() {
    long idleNanos = writes.scheduler().nanos() - referredNanos;
    if (stored.size() >= REFERRED_AT_ONCE || idleNanos >= writes.uploadTimeToLive().toNanos() / 3) {
      refer();
    }
  }

  /* The next bytes of the value, as many as a blob has, or all remaining bytes. */
  private byte[] read() {
    try {
      byte[] next = value.readNBytes(SHORT_BYTES);
      if (next.length == SHORT_BYTES) {
        byte[] blob = Arrays.copyOf(next, BlobStore.BLOB_BYTES);
        int more = value.readNBytes(blob, SHORT_BYTES, blob.length - SHORT_BYTES);
        int length = SHORT_BYTES + more;
        next = length == blob.length ? blob : Arrays.copyOf(blob, length);
      }
      ended = next.length < BlobStore.BLOB_BYTES;
      return next;
    } catch (IOException e) {
      throw new UncheckedIOException("the value's stream failed; nothing was written", e);
    }
  }

  private void store(byte[] content, BlobBudget.Share share) {
    stored.add(blobs.store(content, share, writes.scheduler().deadline(timeout)));
    length += content.length;
  }

  /* Adds references to the stored blobs to the log, after making sure that a majority still holds
   * each. */
  private void refer() {
    List<Blob> held = new ArrayList<>();
    for (BlobReplicator.Held each : stored) {
      if (!blobs.counts(each)) {
        blobs.store(each, writes.scheduler().deadline(timeout));
      }
      held.add(each.blob());
    }
    Request request =
        new Request.UploadParts(upload, referred, held, writes.uploadTimeToLive().toMillis());
    Commit accepted;
    try {
      accepted =
          LargeWrite.patiently(
              timeout, deadline -> writes.submit(request, deadline), writes.scheduler());
    } catch (OutcomeUnknownException e) {
      throw new UnavailableException(
          "timed out storing the blobs of a large value; the value was not written: "
              + e.getMessage(),
          e);
    }
    upload = upload == 0 ? accepted.timestamp() : upload;
    referredNanos = writes.scheduler().nanos();
    referredIndex = accepted.position().index();
    referred += held.size();
    for (Blob blob : held) {
      checksum = UploadChecksum.next(checksum, blob.encode());
    }
    stored.clear();
  }

  private Commit finish() {
    blobs.awaitHeld(upload, referredIndex, writes.scheduler().deadline(timeout));
    Request request = target.finish(upload, referred, length, checksum);
    return LargeWrite.patiently(
        timeout, deadline -> writes.submit(request, deadline), writes.scheduler());
  }
}
