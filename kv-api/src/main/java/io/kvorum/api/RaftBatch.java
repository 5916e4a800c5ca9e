// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * For the state machine: many log entries, written as one batch. Data, {@code lastCommitTs} and the
 * applied position of the whole batch are a single write. Used by one thread: only the thread that
 * opened the batch may commit or close it. Its reads and conflict checks see its own earlier
 * writes; no other reader sees those writes before {@link #commit}.
 *
 * <p>A call that is refused (a conflict, a bad argument) leaves the batch as it was before that
 * call, so the batch can go on with the next entry.
 *
 * <pre>{@code
 * try (RaftBatch batch = store.openRaftBatch()) {
 *   batch.applyMutationsRaft(List.of(Mutation.put(key, value)), List.of(), 10, 10);
 *   batch.putLargeRaft(large, new LargeReference(5 << 20, 1), 11, 0);
 *   batch.putRecord(name, value); // the state machine's own
 *   batch.commit(position); // all of it, as one write
 * }
 * }</pre>
 */
public interface RaftBatch extends AutoCloseable {

  /** As {@link MvccStore#getAt}, the batch's own earlier writes included. */
  byte @Nullable [] getAt(byte[] key, long ts);

  /**
   * Returns the expiry timestamp of the value that is visible at {@code ts}, the batch's own
   * earlier writes included; 0 if it never expires, or there is none.
   */
  long expiryAt(byte[] key, long ts);

  /** As {@link MvccStore#latestCommitTs}, the batch's own earlier writes included. */
  OptionalLong latestCommitTs(byte[] key);

  /** As {@link MvccStore#lastCommitTs}, the batch's own earlier writes included. */
  long lastCommitTs();

  /**
   * Returns approximately how much memory the batch holds, in bytes, including the old versions
   * that it moves. Commit the batch before this number grows large.
   */
  long approximateBytes();

  /**
   * Declares which keys later calls will touch, so that the store may read them ahead. Changes
   * nothing but the time that those calls take and {@link #approximateBytes()}. The store reads
   * only a bounded amount ahead. A bad key is refused not here, but by the call that uses it.
   */
  void prefetch(List<byte[]> keys);

  /**
   * As {@link MvccStore#applyMutations}, into the batch. The limit {@link
   * StoreOptions#maxValueBytes} of this store does not count here, because all replicas must apply
   * the same log. The replica that proposes an entry checks its own limit.
   */
  void applyMutationsRaft(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs);

  /**
   * Writes one version whose bytes are stored in state records, without a conflict check.
   *
   * @param expireAt the timestamp from which the version is invisible; 0 for never
   */
  void putLargeRaft(byte[] key, LargeReference large, long commitTs, long expireAt);

  /** As {@link CheckpointableStore#largeAt}, the batch's own earlier writes included. */
  @Nullable LargeReference largeAt(byte[] key, long ts);

  /** As {@link MvccStore#deletePrefixAt}, into the batch. */
  void deletePrefixAtRaft(byte[] prefix, byte @Nullable [] excludePrefix, long commitTs);

  /**
   * Finds the first conflict of a transaction. A conflict is returned, not thrown, because every
   * replica encounters every conflict. Checks the arguments, then the written keys, then the keys
   * that were read, as {@link #applyMutationsRaft} does. A value that could be read at {@code
   * startTs} and has expired at {@code commitTs} is a conflict, too. Writes nothing, and counts the
   * conflict.
   *
   * @param startTs at or above {@link #minRetainedTs}: below the watermark, dead keys may be gone
   *     without a trace
   * @return null when there is no conflict
   * @throws InvalidArgumentException as {@link #applyMutationsRaft}
   * @throws ReadTimestampCompactedException if {@code startTs < minRetainedTs()}
   */
  @Nullable Conflict firstConflict(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs);

  /**
   * A key that has changed or expired.
   *
   * @param key not a copy
   */
  record Conflict(ConflictKind kind, byte[] key) {}

  /**
   * Returns the first key of the range that has changed since {@code ts}, or has expired at {@code
   * until}, or null if there is none. A key has changed if its {@link #latestCommitTs} is above
   * {@code ts}, tombstones and the batch's own writes included. Costs a step for every key of the
   * range up to the first changed key, live or dead, but none for older versions.
   *
   * @param ts at or above {@link #minRetainedTs}: below the watermark, dead keys may be gone
   *     without a trace
   * @param maxKeys the most keys of the range that may be visible at {@code ts}. With {@link
   *     Integer#MAX_VALUE} they are not counted, so a range without recent changes may cost no step
   * @throws InvalidArgumentException if more than {@code maxKeys} keys are passed during the
   *     search; the answer is the same on every store with the same content, regardless of garbage
   *     collection
   * @throws ReadTimestampCompactedException if {@code ts < minRetainedTs()}
   */
  byte @Nullable [] firstKeyChanged(KeyRange range, long ts, long until, int maxKeys);

  /**
   * Advances the time without writing data: {@link #lastCommitTs} is at least {@code commitTs}
   * afterwards. A lower or equal value does nothing.
   */
  void advanceTo(long commitTs);

  /** Returns the watermark, the batch's own {@link #setMinRetainedTs} included. */
  long minRetainedTs();

  /** As {@link MvccStore#setMinRetainedTs}, into the batch: it applies to its later calls. */
  void setMinRetainedTs(long ts);

  // ---- state records: see CheckpointableStore ----------------------------------------------

  /**
   * Returns the value of a state record, the batch's own writes included, or null if there is none.
   */
  byte @Nullable [] getRecord(byte[] key);

  /**
   * Writes a state record, and replaces any record with that key.
   *
   * @param key 1 to {@value CheckpointableStore#MAX_RECORD_KEY_BYTES} bytes
   * @param value up to {@value CheckpointableStore#MAX_RECORD_VALUE_BYTES} bytes
   */
  void putRecord(byte[] key, byte[] value);

  /** Removes a state record, whether or not it exists. */
  void deleteRecord(byte[] key);

  /**
   * Removes all state records of the range, including the records that the batch has written so
   * far. Meant for ranges that may hold many records: a store on disk records the range, not each
   * record. Does nothing when the range is empty or inverted.
   */
  void deleteRecords(KeyRange range);

  /**
   * Returns the first {@code limit} state records of the range, ascending, the batch's own writes
   * included. Empty when {@code limit <= 0} or the range is empty or inverted.
   */
  List<KeyValue> scanRecords(KeyRange range, int limit);

  /**
   * Writes everything, durable on return as {@link MvccStore#syncMode()} says, and ends the batch.
   * A batch without mutations still writes the position.
   *
   * @param position of the batch's last entry; must be above {@link MvccStore#appliedPosition()}
   * @throws StoreFailedException if the write fails; the store has stopped
   */
  void commit(LogPosition position);

  /** Ends the batch; without a {@link #commit} before, nothing is written. Idempotent. */
  @Override
  void close();
}
