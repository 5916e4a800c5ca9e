// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Transaction;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The schema's part in one undo of a table or queue. The caller closes it, writes the keys of its
 * {@link #content}, and opens it again, which brings the indexes in line with the rows. One thread.
 *
 * <p>If possible, the present schema stays and gains what only the old one has, so that running
 * instances can go on.
 */
public interface Reversal {

  /**
   * The values of the schema key; null for none.
   *
   * @param after at the end of the mistake, if {@code hasEnd}
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record History(
      byte @Nullable [] before, boolean hasEnd, byte @Nullable [] after, byte @Nullable [] now) {}

  /**
   * Why the old data does not fit the present schema. The old schema then replaces it, and the
   * caller must reset all content.
   */
  Optional<String> mismatch();

  /** Whether the schema needs a change even if the content needs none. */
  boolean changesSchema();

  /** The consequences for the application, each to follow the name of the table. */
  List<String> remarks();

  /** The keys that the caller must write, in order: all but the schema and the indexes. */
  List<KeyRange> content();

  /** Whether a key of a queue belongs to a recurring job. A mere open may have written it. */
  boolean isSchedule(byte[] key);

  /** Interprets rows by the resulting schema; empty if the result is not a table. */
  Optional<Rows> rows();

  /** Keeps the application out, and stops any other undo. Fails if the schema has changed. */
  void close();

  /** Fails a transaction if another command has taken over since {@link #close}. */
  void checkOwner(Transaction tx);

  /** Takes back {@link #close}, before any content was written. */
  void abandon();

  /** Repairs the indexes, and lets the application in. Returns the timestamp of that commit. */
  long open(Defect.Listener listener);
}
