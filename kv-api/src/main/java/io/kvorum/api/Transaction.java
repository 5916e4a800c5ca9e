// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A serializable transaction while its body runs, see {@link ReplicatedKv#transact}.
 *
 * <p>The body reads one snapshot and its own writes. Everything that it reads or scans is
 * remembered, including absent keys and the gaps of a range. The transaction commits only if none
 * of this has changed or expired since. If the body writes nothing, the library checks this after
 * the body returns, and may run it again. Nobody else sees the writes before the commit. A write of
 * the body counts as expired if its expiry is at or below the snapshot's timestamp.
 *
 * <p>Use it only in the thread that runs the body, and only while the body runs. Every other call
 * except {@link #readTimestamp} throws {@link IllegalStateException}. If another thread calls it
 * while the body runs, nothing is committed, and {@code transact} throws that exception too. Let
 * other threads, also those of a parallel stream, return their results, and write these in the
 * thread of the body. A read in a body that runs for longer than the node's retention may throw
 * {@link ReadTimestampCompactedException}. Arrays are copied before a call returns, and are the
 * caller's when they are returned.
 *
 * <p>A call that would exceed a limit (keys, bytes, ranges) throws {@link
 * InvalidArgumentException}, which names the limit, and changes nothing.
 *
 * <pre>{@code
 * boolean claimed =
 *     kv.transact(
 *         tx -> {
 *           if (tx.get(name) != null) {
 *             return false; // somebody has it; what writes nothing costs no log entry
 *           }
 *           tx.put(name, id);
 *           tx.put(count, next(tx.get(count)));
 *           return true;
 *         });
 * }</pre>
 */
public interface Transaction {

  /** The timestamp of the snapshot that this transaction reads. */
  long readTimestamp();

  /**
   * The value that this transaction sees; null when there is none.
   *
   * @throws LargeValueException if it is a large value; that counts as read
   */
  byte @Nullable [] get(byte[] key);

  /**
   * The first {@code limit} keys of the range that this transaction sees, ascending. If the limit
   * was reached, only the range up to the last key counts as read.
   */
  List<KeyValue> scan(KeyRange range, int limit);

  /**
   * The timestamp from which the value that this transaction sees is invisible; that counts as a
   * read. It is 0 if there is no value, if it never expires, or if the implementation cannot tell.
   * A time to live that this transaction has given is counted from {@link #readTimestamp}.
   */
  default long expireAt(byte[] key) {
    Given.notNull(key, "key");
    return 0;
  }

  /** Writes a value that never expires. */
  default void put(byte[] key, byte[] value) {
    put(key, value, 0);
  }

  /**
   * Writes a value that is invisible from the timestamp {@code expireAt} on; 0 for never. It may be
   * counted from {@link #readTimestamp}: where that is old, because nobody had written for long,
   * the body runs again on a newer snapshot.
   */
  void put(byte[] key, byte[] value, long expireAt);

  /**
   * Writes a value that expires some time after the commit.
   *
   * @param timeToLive as in {@link Mutation#put(byte[], byte[], Duration)}
   */
  default void put(byte[] key, byte[] value, Duration timeToLive) {
    Mutation.Put put = (Mutation.Put) Mutation.put(key, value, timeToLive);
    put(key, value, put.expireAt(readTimestamp()));
  }

  /**
   * Gives a key the value that this transaction sees at another one; the copy never expires. A
   * large value is not read for that, and its bytes are stored once, however many keys have it. So
   * a value can be written as a stream first, under a key that nobody looks for, and then appear
   * together with other writes.
   *
   * @return whether there is a value; if not, nothing is written
   * @throws InvalidArgumentException if it is a large value, and the keys are in different groups
   */
  default boolean copy(byte[] from, byte[] to) {
    byte[] value = get(from);
    if (value != null) {
      put(to, value);
    }
    return value != null;
  }

  /**
   * Applies an update. One with a condition reads the key. An add, min or max does not: the log
   * applies it at the commit, so other writes of the key are no conflict, and an overflow ends
   * {@code transact}. A {@link #get} of the key afterwards returns the new number, and counts as a
   * read.
   *
   * @return false if the condition does not hold; the transaction goes on without this update
   */
  default boolean update(Update update) {
    Given.notNull(update, "update");
    Mutation before = UpdateBody.current(this, update.key());
    Mutation after = update.applyTo(before);
    if (after != null && after != before) {
      UpdateBody.write(this, after);
    }
    return after != null;
  }

  /** Deletes one key, whether or not it exists. */
  void delete(byte[] key);

  /**
   * Sets a listener for the commit. It is called once, after the commit and before {@code transact}
   * returns or the future of {@code transactAsync} completes. For {@code transact} it runs on the
   * caller's thread, for {@code transactAsync} on one of the library's. It is not called for a run
   * that did not commit, nor for a transaction that wrote nothing. If it throws, {@code transact}
   * throws the same, and the transaction stays committed. A second listener replaces the first.
   */
  void onCommit(Consumer<Commit> listener);
}
