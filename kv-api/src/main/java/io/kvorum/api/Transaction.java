// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A serializable transaction while its body runs, see {@link ReplicatedKv#transact}.
 *
 * <p>The body reads one snapshot and its own writes. The transaction records all reads and scans,
 * including absent keys and the gaps of a range. The transaction commits only if none of this data
 * has changed or expired since. If the body writes nothing, the library checks this after the body
 * returns, and may run the body again. No other reader sees the writes before the commit. A write
 * of the body counts as expired if its expiry is at or below the snapshot's timestamp.
 *
 * <p>Use the transaction only in the thread that runs the body, and only while the body runs. Every
 * other call except {@link #readTimestamp} throws {@link IllegalStateException}. If another thread
 * calls the transaction while the body runs, nothing is committed, and {@code transact} throws that
 * exception too. Let other threads, also those of a parallel stream, return their results, and
 * write these in the thread of the body. A read in a body that runs for longer than the node's
 * retention may throw {@link ReadTimestampCompactedException}. Arrays are copied before a call
 * returns, and returned arrays belong to the caller.
 *
 * <p>Only Kvorum implements this interface. To wrap it, extend {@link ForwardingTransaction}.
 *
 * <p>A call that would exceed a limit (keys, bytes) throws {@link InvalidArgumentException}, which
 * names the limit, and changes nothing. The number of scans has no limit of its own. Beyond 1,024
 * in a group, the closest ranges are checked as one, so a write between them is a conflict too. The
 * commit is refused only if they cannot be merged into that many ranges of 100,000 keys each.
 *
 * <pre>{@code
 * boolean claimed =
 *     kv.transact(tx -> {
 *       if (tx.get(name) != null) {
 *         return false; // the name is taken; this costs no log entry
 *       }
 *       tx.put(name, id);
 *       tx.put(count, next(tx.get(count)));
 *       return true;
 *     });
 * }</pre>
 */
public interface Transaction {

  /** Returns the timestamp of the snapshot that this transaction reads. */
  long readTimestamp();

  /**
   * Returns the value that this transaction sees, or null if there is none.
   *
   * @throws LargeValueException if it is a large value; that counts as read
   */
  byte @Nullable [] get(byte[] key);

  /** Returns whether this transaction sees a value of the key; a large value counts, too. */
  default boolean exists(byte[] key) {
    try {
      return get(key) != null;
    } catch (LargeValueException e) {
      return true;
    }
  }

  /**
   * Opens the value that this transaction sees, of any length, or null if there is none. The caller
   * must close the stream.
   */
  @Nullable LargeValue openStream(byte[] key);

  /**
   * Returns the entries that this transaction sees under these keys, in the order given. A key
   * without a value is left out, and a large value shows its length only. Each key counts as read.
   * A client asks each group once, not once for each key.
   */
  default List<KeyValue> getAll(Collection<byte[]> keys) {
    Preconditions.notNull(keys, "keys");
    List<KeyValue> found = new ArrayList<>(keys.size());
    for (byte[] key : keys) {
      try {
        byte[] value = get(key);
        if (value != null) {
          found.add(new KeyValue(key.clone(), value));
        }
      } catch (LargeValueException e) {
        found.add(KeyValue.large(key.clone(), e.length()));
      }
    }
    return found;
  }

  /**
   * Returns the first {@code limit} keys of the range that this transaction sees, ascending. If the
   * limit was reached, only the range up to the last key counts as read.
   */
  List<KeyValue> scan(KeyRange range, int limit);

  /**
   * Returns the last {@code limit} keys of the range that this transaction sees, descending. If the
   * limit was reached, only the range from the lowest of them upwards counts as read.
   */
  List<KeyValue> reverseScan(KeyRange range, int limit);

  /**
   * Returns the expiry timestamp of the value that this transaction sees. This counts as a read.
   * The result is 0 if there is no value, or if it never expires. A time to live that this
   * transaction has given is counted from {@link #readTimestamp}.
   */
  long expireAt(byte[] key);

  /** Writes a value that never expires. */
  default void put(byte[] key, byte[] value) {
    put(key, value, 0);
  }

  /**
   * Writes a value that is invisible from the timestamp {@code expireAt} on; 0 for never. The
   * expiry may be computed from {@link #readTimestamp}. If the read timestamp is old, because the
   * store had no write for a long time, the body runs again on a newer snapshot.
   */
  void put(byte[] key, byte[] value, long expireAt);

  /**
   * Writes a value that expires some time after the commit.
   *
   * @param timeToLive as in {@link Mutation#put(byte[], byte[], Duration)}
   */
  void put(byte[] key, byte[] value, Duration timeToLive);

  /**
   * Writes a value that expires with the value that this transaction now sees at {@code owner}, as
   * an index entry does with its row. If {@code owner} has no value or no expiry, the new value
   * never expires. This counts as a read of {@code owner}. A time to live that this transaction has
   * set starts when each group commits, so the expiries in two groups may differ slightly.
   */
  void putWithExpiryOf(byte[] key, byte[] value, byte[] owner);

  /**
   * Copies the value that this transaction sees at {@code from} to the key {@code to}; the copy
   * never expires. A large value is not read for the copy, and its bytes are stored once, however
   * many keys have it. So a value can be written as a stream first, under a key that no reader
   * uses, and then appear together with other writes.
   *
   * @return whether there is a value; if not, nothing is written
   * @throws InvalidArgumentException if the value is large, and the keys are in different groups
   */
  boolean copy(byte[] from, byte[] to);

  /**
   * Applies an update. An update with a condition reads the key. An add, min or max does not read
   * the key: it is applied at the commit, so other writes of the key do not conflict, and an
   * overflow ends {@code transact}. A {@link #get} of the key afterwards returns the new number,
   * and counts as a read.
   *
   * @return false if the condition does not hold; the transaction goes on without this update
   */
  boolean update(Update update);

  /** Deletes one key, whether or not it exists. */
  void delete(byte[] key);

  /**
   * Adds a listener for the commit. The listener is called once, after the commit and before {@code
   * transact} returns or the future of {@code transactAsync} completes. For {@code transact} it
   * runs on the caller's thread, for {@code transactAsync} on a thread of the library. The listener
   * is not called for a run that did not commit, nor for a transaction that wrote nothing. All
   * listeners run, in the order in which they were added. If some throw, {@code transact} throws
   * the first exception with the others suppressed, and the transaction stays committed.
   */
  void onCommit(Consumer<Commit> listener);

  /**
   * Leads to the transaction behind any number of wrappers.
   *
   * @hidden
   */
  TransactionInternals internals();
}
