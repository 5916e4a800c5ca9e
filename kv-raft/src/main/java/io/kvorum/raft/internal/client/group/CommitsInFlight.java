// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.Commit;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys that this process's transactions are about to write in one group. It only predicts
 * conflicts; no result depends on it. Thread-safe.
 */
public final class CommitsInFlight {

  /** A transaction with more writes is a bulk load, and is not tracked. */
  private static final int MAX_KEYS = 256;

  private final Map<ByteBuffer, CompletableFuture<Commit>> writers = new ConcurrentHashMap<>();

  /** Tracks keys, whose arrays must not change, until their commit has any outcome. */
  public void add(Collection<byte[]> keys, CompletableFuture<Commit> commit) {
    if (keys.size() <= MAX_KEYS) {
      List<ByteBuffer> tracked = keys.stream().map(ByteBuffer::wrap).toList();
      tracked.forEach(key -> writers.put(key, commit));
      CompletableFuture<Commit> unused =
          commit.whenComplete((done, error) -> tracked.forEach(key -> writers.remove(key, commit)));
    }
  }

  /** The commit in flight that writes a key; null if none is known. */
  public @Nullable CompletableFuture<Commit> writerOf(byte[] key) {
    return writers.isEmpty() ? null : writers.get(ByteBuffer.wrap(key));
  }
}
