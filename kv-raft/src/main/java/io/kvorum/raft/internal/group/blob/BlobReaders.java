// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The readers and backups of large values on this node. The blobs that they read must stay. */
public final class BlobReaders {

  private final Ticker ticker;

  private final Map<Reader, Long> open = new ConcurrentHashMap<>();

  public BlobReaders(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Keeps all blobs that are here, until the result is closed or says which blobs it reads; to be
   * called before the reader reads the store.
   */
  public Reader begin() {
    Reader reader = new Reader();
    open.put(reader, ticker.nanos());
    return reader;
  }

  /** One of the readers. */
  public final class Reader implements AutoCloseable {

    private volatile long @Nullable [] kept; // null: everything

    private Reader() {}

    /**
     * Keeps only certain blobs from now on.
     *
     * @param blobs passes the blobs to the given consumer
     */
    public void keepOnly(Consumer<Consumer<Blob>> blobs) {
      LongStream.Builder digits = LongStream.builder();
      blobs.accept(blob -> digits.add(digits(blob.sha256())));
      kept = digits.build().toArray();
    }

    @Override
    public void close() {
      open.remove(this);
    }
  }

  /** Whether a reader that began before this value of System.nanoTime still keeps all blobs. */
  boolean keepAllSince(long nanoTime) {
    return open.entrySet().stream()
        .anyMatch(reader -> reader.getKey().kept == null && reader.getValue() - nanoTime < 0);
  }

  /** The first digits of the hashes of the blobs that the other readers keep. */
  LongStream kept() {
    return open.keySet().stream()
        .flatMapToLong(reader -> {
          long[] kept = reader.kept;
          return kept == null ? LongStream.empty() : LongStream.of(kept);
        });
  }

  /** The first digits of a hash. A collision is unlikely at any realistic number of blobs. */
  static long digits(String sha256) {
    return Long.parseUnsignedLong(sha256, 0, 2 * Long.BYTES, 16);
  }
}
