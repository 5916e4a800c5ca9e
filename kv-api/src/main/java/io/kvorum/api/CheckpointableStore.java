// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * For the state machine: a store that can be copied to files on disk and replaced by such a copy.
 * Only a replica calls these methods.
 *
 * <p><b>State records</b> belong to the state machine. Each is a key and a value without versions,
 * in a key space of its own that no user key can reach and no user read can see. They are written
 * by a {@link RaftBatch} only, in one write with the data, and travel with the data in snapshots
 * and checkpoints. They have no conflicts, no watermark and no expiry.
 *
 * <p><b>Large values.</b> A version may be a {@link LargeReference}. Its bytes are state records,
 * which the state machine writes and deletes. In every other respect a reference is an ordinary
 * version. Reads that would have to return its bytes throw {@link LargeValueException}; scans and
 * cursors show its length. Only {@link RaftBatch#putLargeRaft} writes a reference.
 *
 * <pre>{@code
 * LogPosition held = store.checkpoint(dir); // fsynced; dir did not exist
 * other.installCheckpoint(dir);
 * boolean same = other.appliedPosition().equals(held); // true
 * }</pre>
 *
 * @hidden
 */
public interface CheckpointableStore extends MvccStore, StoreReader {

  /** Longest key of a state record, in bytes: a user key and a prefix. */
  int MAX_RECORD_KEY_BYTES = MAX_KEY_BYTES + 1024;

  /** Longest value of a state record, in bytes. */
  int MAX_RECORD_VALUE_BYTES = 1 << 30;

  /** Returns the value of a state record, or null if there is none. */
  @Override
  byte @Nullable [] getRecord(byte[] key);

  /**
   * Returns the first {@code limit} state records of the range, ascending, all from one point in
   * time. Empty when {@code limit <= 0} or the range is empty or inverted.
   */
  @Override
  List<KeyValue> scanRecords(KeyRange range, int limit);

  /**
   * Opens a cursor over the state records of the range, positioned before the first record. Use it
   * for records that are too many or too long for a list. The cursor sees one point in time however
   * long it lives.
   */
  @Override
  RecordCursor openRecords(KeyRange range);

  /**
   * Returns the reference to the large value that is visible at {@code ts}; null when no value is
   * visible there, or the visible value is not large.
   *
   * @throws ReadTimestampCompactedException if {@code ts < minRetainedTs()}
   */
  @Override
  @Nullable LargeReference largeAt(byte[] key, long ts);

  /**
   * Returns the next timestamp above {@code ts} at which versions may become garbage: the lowest
   * target at which {@link #compact} may find more than it could at {@code ts}. The result is empty
   * when no version written so far will become garbage above {@code ts}. That compaction may still
   * find nothing. All versions that one write has replaced may be due at the highest timestamp of
   * that write. On a store on disk this is two lookups.
   *
   * @param ts at or above {@link #minRetainedTs}
   */
  OptionalLong nextGarbageTs(long ts);

  /**
   * Writes a complete copy of the store into {@code dir}, which must not exist and whose parent
   * must. Runs concurrently with reads and writes. On return every file of the copy is fsynced,
   * {@code dir} itself too (not its parent), and the store's own applied position is durable at or
   * above the returned position.
   *
   * @return the applied position the copy holds
   * @throws InvalidArgumentException if {@code dir} cannot be created, or its name with {@code
   *     .tmp} appended is taken: the copy has that name while it is written
   * @throws StoreFailedException if it could not be written; {@code dir} may then hold an
   *     incomplete copy. The store stops only if its own files are at fault
   */
  LogPosition checkpoint(Path dir);

  /**
   * Replaces the whole content, applied position included, with the copy in {@code dir}, which is
   * left as it is. All or nothing, through a crash at any point too. Open cursors and snapshots are
   * closed. Durable on return.
   *
   * @throws StoreCorruptException if the copy cannot be opened; the old content stays
   */
  void installCheckpoint(Path dir);

  /**
   * Returns the position up to which the applied log entries would still be here after a power
   * loss: in {@link SyncMode#SYNC} the applied position; in {@link SyncMode#NOSYNC} the applied
   * position when the write-ahead log was last synced; in {@link SyncMode#NOWAL} the position in
   * the last completed flush. It never decreases while the store is open, except after an {@link
   * #installCheckpoint} or {@link #restore} of an older content.
   */
  LogPosition durablePosition();

  /**
   * Sets the listener that is called once when the store has failed permanently. If the store has
   * already failed, the listener is called at once. Otherwise the thread that encountered the
   * failure calls it, and that thread may belong to the store. The listener must not block. An
   * exception from the listener is added to the failure as a suppressed exception. A later listener
   * replaces an earlier one.
   */
  void onFailure(Consumer<StoreFailedException> listener);
}
