// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.blob;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Those who read large values or back them up on this node. What they read must stay. */
public final class BlobReaders {

  private final Map<Reader, Long> open = new ConcurrentHashMap<>();

  /**
   * Keeps all blobs that are here, until the result is closed or says which ones it reads; to be
   * called before it reads the store.
   */
  public Reader begin() {
    Reader reader = new Reader();
    open.put(reader, Ticker.SYSTEM.nanos());
    return reader;
  }

  /** One of the readers. */
  public final class Reader implements AutoCloseable {

    private volatile long @Nullable [] kept; // null: everything

    private Reader() {}

    /**
     * Keeps only certain blobs from now on.
     *
     * @param blobs shows them to the given consumer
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

  /** Whether somebody keeps everything who had begun before this moment of System.nanoTime. */
  boolean keepAllSince(long nanoTime) {
    return open.entrySet().stream()
        .anyMatch(reader -> reader.getKey().kept == null && reader.getValue() - nanoTime < 0);
  }

  /** The first digits of the hashes of the blobs that the others keep. */
  LongStream kept() {
    return open.keySet().stream()
        .flatMapToLong(
            reader -> {
              long[] kept = reader.kept;
              return kept == null ? LongStream.empty() : LongStream.of(kept);
            });
  }

  /** Tells blobs apart, but for two among more than anybody has. */
  static long digits(String sha256) {
    return Long.parseUnsignedLong(sha256, 0, 2 * Long.BYTES, 16);
  }
}
