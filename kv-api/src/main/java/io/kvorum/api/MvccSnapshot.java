// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.io.OutputStream;

/**
 * A read view of a store at one point in time: all versions, tombstones and expiries, the
 * watermark, {@code lastCommitTs} and the applied position. The snapshot keeps this data on disk
 * until it is closed. Closing the store closes its snapshots.
 *
 * <pre>{@code
 * try (MvccSnapshot snapshot = store.snapshot();
 *     OutputStream out = Files.newOutputStream(file)) {
 *   snapshot.writeTo(out); // beside writes, which it does not show
 * }
 * try (InputStream in = Files.newInputStream(file)) {
 *   copy.restore(in);
 * }
 * }</pre>
 */
public interface MvccSnapshot extends AutoCloseable {

  /**
   * Writes the whole state as a self-checking stream (magic, version, records, count, checksum, end
   * mark), in memory that does not grow with the data. May be called more than once. The caller
   * flushes and closes {@code out}. A stream that stalls blocks no other call. If the snapshot or
   * the store is closed meanwhile, or the content of the store is replaced, no further write to
   * {@code out} begins.
   *
   * @throws java.io.UncheckedIOException if {@code out} fails
   * @throws IllegalStateException if the snapshot or the store is closed, or the content replaced
   */
  void writeTo(OutputStream out);

  /** Returns the store's {@code lastCommitTs} at that point in time. */
  long lastCommitTs();

  /** Returns the store's {@code appliedPosition} at that point in time. */
  LogPosition appliedPosition();

  /** Releases the snapshot. Idempotent. */
  @Override
  void close();
}
