// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.range.KeyQuery;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The reads with which a store serves a listing in fewer requests and less memory. */
public interface ListingReads {

  /**
   * As {@link ReplicatedKv#readTimestamp(KeyRange, ReadOptions)}, but the timestamp may lack newer
   * commits outside the range. It is no clock, so it must not reach the application.
   */
  long snapshotOf(KeyRange range, ReadOptions options);

  /**
   * As {@link #snapshotOf}, for a reader that learns further keys by reading these. Null if the
   * store or the options do not allow that.
   *
   * @param scope holds all keys that the reader may read
   */
  @Nullable Narrow narrowSnapshotOf(KeyRange scope, List<KeyRange> keys, ReadOptions options);

  /**
   * As {@link ReplicatedKv#getAll}, with the target of the first key: the key that consists of the
   * prefix and the first key's value. The target is a guess from the state before the read. So the
   * result is one state, but it may lack the target, or have a former one.
   */
  List<KeyValue> getAllWithTarget(List<byte[]> keys, byte[] targetPrefix);

  /**
   * The entries of the leading keys at a timestamp: about a MiB of them, and at least one. A key
   * without a value has null.
   */
  List<@Nullable KeyValue> leadingEntries(List<byte[]> keys, long timestamp);

  /**
   * Answers one step of a query next to the data. Null if the caller must scan instead.
   *
   * @param scope covers all keys that the listing reads at the step's timestamp
   * @param schemaKey is read from the same state
   */
  @Nullable QueryResult query(
      KeyQuery query, KeyRange scope, byte @Nullable [] schemaKey, ReadOptions options);

  /** The transaction that checks the calling thread's reads with these options; null if none. */
  @Nullable Body callersBody(ReadOptions options);

  /** Whether a transaction checks the further pages that the calling thread reads. */
  boolean isInBody();

  /** The running body of a transaction. */
  interface Body {

    /**
     * Reads more of a listing whose snapshot the body has chosen. The commit checks these reads,
     * whichever thread makes them.
     */
    <T extends @Nullable Object> T continueListing(Supplier<T> reads);
  }

  /** A snapshot that shows the newest state of some keys. */
  interface Narrow {
    long timestamp();

    /** Whether it is known to show the newest state of these keys too. Sends no message. */
    boolean covers(List<KeyRange> keys);

    /** Waits for a snapshot that shows the newest state of the whole scope. */
    long widened();
  }

  /**
   * An answer, and the state that it is from.
   *
   * @param timestamp as from {@link #snapshotOf}
   * @param schema the value of the schema key
   */
  record QueryResult(
      KeyQuery.Answer answer, long timestamp, byte @Nullable [] schema, Spread spread) {}

  /** Where the scope of a listing lies, from the narrowest to the widest. */
  enum Spread {
    UNSHARDED,
    /** It may have been split before. */
    ONE_GROUP,
    SPLIT
  }
}
