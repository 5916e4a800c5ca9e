// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Finds the timestamp at which this replica's own store is to be read. */
public interface TimestampSource {

  /**
   * The timestamp for a read that begins now. No commit ever lands at or below it afterwards. The
   * future fails with UnavailableException at the deadline, and completes on a thread that must not
   * be held up.
   */
  CompletableFuture<Long> find(ReadOptions options, Deadline deadline);

  /** Waits for a linearizable timestamp: all earlier commits can be read then. */
  default long awaitNewest(Deadline deadline) {
    return Waiting.until(
        deadline, find(ReadOptions.linearizable(), deadline), UnavailableException::new);
  }

  /** The timestamp for a read of these keys alone. */
  default CompletableFuture<Long> find(KeyRange keys, ReadOptions options, Deadline deadline) {
    return find(options, deadline);
  }

  /** The timestamp for a read of several ranges. The caller checks that the group holds them. */
  default CompletableFuture<Long> find(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    return find(options, deadline);
  }

  /**
   * As {@link #find(KeyRange, ReadOptions, Deadline)}, but the timestamp may lack newer commits of
   * other keys. It is no clock, so no caller may see it.
   */
  default CompletableFuture<Long> findOnly(KeyRange keys, ReadOptions options, Deadline deadline) {
    return find(keys, options, deadline);
  }

  /** Likewise for several ranges. The caller checks that the group holds them. */
  default CompletableFuture<Long> findOnly(
      List<KeyRange> keys, ReadOptions options, Deadline deadline) {
    return find(keys, options, deadline);
  }

  /** Likewise for these keys. */
  default CompletableFuture<Long> findAll(
      List<byte[]> keys, ReadOptions options, Deadline deadline) {
    return find(options, deadline);
  }

  /** Likewise for this key. */
  default CompletableFuture<Long> find(byte[] key, ReadOptions options, Deadline deadline) {
    return find(options, deadline);
  }
}
