// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A multi-version key-value store on one disk.
 *
 * <p><b>Two write families.</b> They write the same data and differ in one promise:
 *
 * <ul>
 *   <li>the <i>direct</i> family ({@link #putAt}, {@link #deleteAt}, {@link #expireAt}, {@link
 *       #applyMutations}, {@link #deletePrefixAt}, {@link #setMinRetainedTs}): when the call
 *       returns, the write is fsynced, whatever {@link #syncMode()} says;
 *   <li>the <i>raft</i> family ({@link #applyMutationsRaft}, {@link #deletePrefixAtRaft}, {@link
 *       #openRaftBatch}): durable as {@link #syncMode()} says. Only a Ratis state machine calls
 *       this family, because only a write that a Raft log can replay may skip its fsync.
 * </ul>
 *
 * <p><b>Visibility.</b> The newest version with {@code commitTs <= readTs} decides alone: a
 * tombstone, or a version with {@code expireAt != 0 && expireAt <= readTs}, hides the key even when
 * an older version exists. An empty value is a value. Versions may be written in any order of
 * timestamps; a write at an existing (key, timestamp) replaces that version.
 *
 * <p><b>Keys</b> are any bytes, 1 to {@value #MAX_KEY_BYTES} of them, in unsigned lexicographic
 * order. Reads accept the empty key and report it as absent.
 *
 * <p><b>Refusals.</b> A bad argument (null, empty or oversized key, oversized value, timestamp
 * outside {@code 0..Long.MAX_VALUE}) ends the call with an {@link InvalidArgumentException} that
 * names the limit. So does a write with {@code commitTs <= minRetainedTs()}, unless that watermark
 * is 0. A refused call writes nothing, and the store stays usable. The store also stays usable when
 * a stream, a list or a callback of the caller throws.
 *
 * <p><b>Threads.</b> All methods may be called from any thread. Writers run one after the other;
 * readers never wait for writers, except as {@link #put} says. Every method may block on disk I/O.
 *
 * <p><b>Failures.</b> The first failed write or sync stops the store: that call and every later
 * call throw {@link StoreFailedException}. After {@link #close()} every call throws {@link
 * IllegalStateException}.
 *
 * <pre>{@code
 * try (MvccStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
 *   store.putAt(key, value, 10, 0); // at timestamp 10, for ever
 *   store.putAt(key, newValue, 20, 30); // at 20, until 30
 *   seen.add(store.getAt(key, 19)); // value
 *   seen.add(store.getAt(key, 29)); // newValue
 *   seen.add(store.getAt(key, MvccStore.LATEST)); // null
 * }
 * }</pre>
 */
public interface MvccStore extends AutoCloseable {

  /**
   * As a read timestamp: the newest version. Every expiry lies below it, so a read at this
   * timestamp never shows a value that has an expiry. To see such values, read at a present
   * timestamp, such as {@link #lastCommitTs()}.
   */
  long LATEST = Long.MAX_VALUE;

  /** Longest key, in bytes. */
  int MAX_KEY_BYTES = 64 * 1024;

  // ---- without timestamps: for what needs no old versions ---------------------------------------

  /**
   * Returns the value that was written last, or null if there is none. Leaves out values that
   * expire.
   */
  default byte @Nullable [] get(byte[] key) {
    return getAt(key, LATEST);
  }

  /**
   * Returns the first {@code limit} keys with their values as {@link #get} shows them, ascending.
   */
  default List<KeyValue> scan(KeyRange range, int limit) {
    return scanAt(range, limit, LATEST);
  }

  /**
   * Writes one value over the previous value, fsynced on return. The store chooses the timestamp in
   * the same step as it writes: above the watermark, and above every commit timestamp that a caller
   * has given or seen. So the write conflicts with an {@link #applyMutations} that began at {@link
   * #lastCommitTs} before it, and a read at that timestamp is repeatable. Only {@link #LATEST} has
   * no timestamp above it: after a commit there, the write replaces the version.
   *
   * <p>A series of these writes shares one timestamp, and so leaves no old versions behind. The
   * series ends when the store is closed, with any other write or a snapshot, and with a call that
   * shows commit timestamps: {@link #lastCommitTs}, {@link #latestCommitTs}, {@link
   * MvccCursor#commitTs}, or {@link #openCursor} below {@link #LATEST}. These calls, and the
   * opening of any cursor, wait for a write of the series that is under way. The series also ends
   * at a write into the range of a cursor that is still being read, because that cursor may yet
   * show the timestamp. The versions of an earlier series stay until the next {@link #compact}.
   */
  void put(byte[] key, byte[] value);

  /**
   * Deletes one key at a timestamp chosen as for {@link #put}, fsynced on return. The store
   * remembers deleted keys until the next {@link #compact} at {@link #lastCommitTs}.
   */
  void delete(byte[] key);

  // ---- reads, each at an explicit timestamp ------------------------------------------------

  /**
   * Returns the value that is visible at {@code ts}, or null.
   *
   * @throws LargeValueException if it was written as a stream, see {@link ReplicatedKv#openStream}
   * @throws ReadTimestampCompactedException if {@code ts < minRetainedTs()}, absent keys too
   */
  byte @Nullable [] getAt(byte[] key, long ts);

  /**
   * Returns whether a value is visible at {@code ts}.
   *
   * @throws ReadTimestampCompactedException if {@code ts < minRetainedTs()}
   */
  boolean existsAt(byte[] key, long ts);

  /**
   * Returns the first {@code limit} visible keys of the range, ascending, all from one point in
   * time. Empty when {@code limit <= 0} or the range is empty or inverted. The entry of a large
   * value holds its length only.
   *
   * @throws ReadTimestampCompactedException if {@code ts < minRetainedTs()}
   */
  List<KeyValue> scanAt(KeyRange range, int limit, long ts);

  /** As {@link #scanAt}, from the range's end downwards. */
  List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts);

  /**
   * Opens a cursor over the visible keys of the range, positioned before the first key. The cursor
   * sees one point in time however long it lives, in memory that does not grow with the data.
   *
   * @throws ReadTimestampCompactedException if {@code ts < minRetainedTs()}; an open cursor is not
   *     disturbed when the watermark rises later
   */
  MvccCursor openCursor(KeyRange range, long ts, boolean reverse);

  /**
   * Returns the commit timestamp of the key's newest version, tombstones and expired versions
   * included; empty when it has none. Not subject to the watermark.
   */
  OptionalLong latestCommitTs(byte[] key);

  /**
   * Returns the highest commit timestamp written so far; 0 in a new store. All writes up to it are
   * visible, so a read at this timestamp can be repeated, as long as no caller writes at or below
   * it. A write under way may be visible before this value rises.
   */
  long lastCommitTs();

  /** Returns the watermark: the lowest timestamp that can be read. */
  long minRetainedTs();

  /**
   * Returns the number of writes that were refused with a conflict since the store was opened: a
   * copy, by class.
   */
  Map<ConflictClass, Long> writeConflictCounts();

  // ---- direct family: fsynced on return, whatever the sync mode -----------------------------

  /**
   * Writes one version.
   *
   * @param expireAt the timestamp from which the version is invisible; 0 for never
   */
  void putAt(byte[] key, byte[] value, long commitTs, long expireAt);

  /** Writes a tombstone, whether or not the key exists. */
  void deleteAt(byte[] key, long commitTs);

  /**
   * Writes, at {@code commitTs}, the version that is visible at {@code commitTs} with a new expiry
   * (0 clears it).
   *
   * @return false, and nothing written, when nothing is visible
   * @throws LargeValueException if the visible value is large
   */
  boolean expireAt(byte[] key, long expireAt, long commitTs);

  /**
   * Checks, then writes all mutations at {@code commitTs}, or none. The written keys are checked
   * first, then {@code readKeys}, each in order. A key whose {@link #latestCommitTs} is above
   * {@code startTs} is a conflict. The last mutation of a key wins. An empty mutation list still
   * checks its reads.
   *
   * @throws WriteConflictException naming the first conflicting key; counted once
   * @throws InvalidArgumentException also if {@code commitTs < startTs}
   */
  void applyMutations(List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs);

  /**
   * Writes a tombstone at {@code commitTs} for exactly the keys that have the prefix, do not have
   * the excluded prefix, and are visible at {@code commitTs}. The empty prefix is every key. No
   * conflict check; newer versions survive; {@link #lastCommitTs()} rises even when nothing
   * matched. Atomic to readers and to a crash, in bounded memory on any number of keys.
   */
  void deletePrefixAt(byte[] prefix, byte @Nullable [] excludePrefix, long commitTs);

  /**
   * Raises the watermark to {@code ts} and deletes nothing; a lower or equal value does nothing.
   */
  void setMinRetainedTs(long ts);

  // ---- raft family: durable as syncMode() says; only the Ratis state machine calls it --------

  /**
   * As {@link #applyMutations}, and in the same write the applied position.
   *
   * @throws InvalidArgumentException also if {@code position} is not above {@link #appliedPosition}
   */
  void applyMutationsRaft(
      LogPosition position,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      long startTs,
      long commitTs);

  /**
   * As {@link #deletePrefixAt}, and in the same write the applied position.
   *
   * @throws InvalidArgumentException also if {@code position} is not above {@link #appliedPosition}
   */
  void deletePrefixAtRaft(
      LogPosition position, byte[] prefix, byte @Nullable [] excludePrefix, long commitTs);

  /**
   * Opens a batch: many log entries, one write, one position. While the batch is open no other
   * write runs. The caller's thread must commit or close the batch, and until then may only read
   * the store: a write or a snapshot by that thread would wait for itself and is an {@link
   * IllegalStateException}.
   */
  RaftBatch openRaftBatch();

  /**
   * Position of the last log entry the raft family has applied; {@link LogPosition#NONE} if none.
   */
  LogPosition appliedPosition();

  // ---- maintenance ---------------------------------------------------------------------------

  /**
   * Raises the watermark to {@code minTs}, durably, then deletes all versions that no read at or
   * above it can see. Of each key these are all versions at or below {@code minTs} except the
   * newest, and the newest one too if it is a tombstone or expired at {@code minTs}. Runs
   * concurrently with reads and writes, in small batches, at a cost that depends on the amount of
   * garbage. A lower target does nothing. An equal target finishes the work that a crash, a cancel
   * or {@link #setMinRetainedTs} has left.
   *
   * @throws CancelledException when {@code cancel} says so, between two batches; the next call
   *     continues
   */
  void compact(long minTs, Cancellation cancel);

  /**
   * Takes a snapshot of the current state. It writes nothing before {@link MvccSnapshot#writeTo}.
   * It waits for a write that is under way, and for an open raft batch.
   */
  MvccSnapshot snapshot();

  /**
   * Replaces the whole content with that of a stream written by {@link MvccSnapshot#writeTo}, of
   * this or another kind of store. All or nothing, through a crash at any point too: a stream that
   * is empty, truncated, or damaged in any bit is refused and the old content stays.
   *
   * <p>Open cursors and snapshots are closed. {@code in} is read to its end and not closed.
   *
   * @throws SnapshotFormatException if the stream is refused, saying why
   * @throws java.io.UncheckedIOException if {@code in} fails; the old content stays
   */
  void restore(InputStream in);

  /** Returns how durable writes of the raft family are; fixed when the store was opened. */
  SyncMode syncMode();

  /**
   * Waits for running calls, closes open cursors, snapshots and batches, then the store.
   * Idempotent. From inside one of the store's own calls (a {@link Cancellation}, the stream of a
   * restore) this call throws an {@link IllegalStateException}, and the store stays open.
   */
  @Override
  void close();
}
