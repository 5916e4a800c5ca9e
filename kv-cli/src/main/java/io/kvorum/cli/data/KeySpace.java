// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Schemas;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The keys that a command works on. One thread. */
public interface KeySpace extends AutoCloseable {

  /**
   * The value of a key; null if there is none.
   *
   * @param loaded makes the result of a value that fits an array
   * @param large makes the result of a large value; the stream is closed afterwards
   */
  <T> @Nullable T get(byte[] key, Function<byte[], T> loaded, Function<InputStream, T> large);

  /** Whether a key has a value. */
  default boolean has(byte[] key) {
    boolean[] found = {false};
    if (key.length <= MvccStore.MAX_KEY_BYTES) {
      forEach(
          KeyRange.only(key),
          false,
          (entry, expireAt) -> {
            found[0] = true;
            return false;
          });
    }
    return found[0];
  }

  /** Takes entries in the order of their keys; false ends the scan. */
  interface Visitor {
    /**
     * Takes the next entry.
     *
     * @param expireAt the expiry as a cursor reports it; -2 for a value that ends with a lease, -3
     *     if that is unknown
     */
    boolean visit(KeyValue entry, long expireAt);

    /** Takes the entry at which a cursor stands; for a visitor that needs more of it. */
    default boolean visitAt(MvccCursor cursor, long expireAt) {
      return visit(cursor.entry(), expireAt);
    }
  }

  /** Scans a range, from one snapshot. */
  void forEach(KeyRange range, boolean reverse, Visitor visitor);

  /** Writes all mutations in one commit, or none. */
  CompletableFuture<Commit> write(List<Mutation> mutations);

  /** The store behind {@link #write}. */
  ReplicatedKv kv();

  /** The tables and queues that own any of these keys; see {@link #write}. */
  default List<Description> owners(List<byte[]> keys) {
    return Schemas.of(kv()).owners(keys);
  }

  /** Has the node log an action of this command; see {@link #write}. */
  void audit(CommandEvent event);

  /** A timestamp below all later commits in a range. */
  default long timestamp(KeyRange range) {
    return kv().readTimestamp(range, ReadOptions.linearizable());
  }

  /** See {@link StateReads#leaseOwners}; for a range within the keys of locks. */
  Map<UUID, String> leaseOwners(KeyRange range);

  /** Sentences about the data of the node that a scan of this range does not show. */
  default List<String> omissions(KeyRange range) {
    return List.of();
  }

  /** The time in milliseconds since 1970 by which expiries are judged. */
  default long millis() {
    return System.currentTimeMillis();
  }

  @Override
  void close();
}
