// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * Iterates over the state records of a range, ascending, at one point in time. Only a state machine
 * uses it, from one thread at a time, and closes it. When its store closes or the content of the
 * store is replaced, the cursor is closed too, and every call except {@link #close()} throws {@link
 * IllegalStateException}.
 *
 * <pre>{@code
 * try (RecordCursor records = store.openRecords(range)) {
 *   while (records.next()) {
 *     bytes += records.value().length;
 *   }
 * }
 * }</pre>
 *
 * @hidden
 */
public interface RecordCursor extends AutoCloseable {

  /**
   * Moves to the next record; false when there is none. Must be called before the first record is
   * read.
   */
  boolean next();

  /** Returns the key of the current record, in a fresh array. */
  byte[] key();

  /** Returns the value of the current record, in a fresh array. */
  byte[] value();

  /** Closes the cursor. Idempotent. */
  @Override
  void close();
}
