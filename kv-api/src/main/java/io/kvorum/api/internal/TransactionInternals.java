// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** All that Kvorum's modules ask of a transaction beyond {@link Transaction}. */
public interface TransactionInternals extends CommitListeners {

  /**
   * Fetches keys that the body is about to read, if they are on other nodes. They do not join the
   * read set. Each group is asked once, for as many of the leading keys as fit into about a MiB. A
   * cold store on this node begins to read them from its disk.
   *
   * @param optional fetched only if they need no request of their own
   */
  void prefetch(Supplier<List<byte[]>> keys, List<byte[]> optional);

  /** As {@link #prefetch}, for a key and its target, see {@link ListingReads#getAllWithTarget}. */
  void prefetchWithTarget(byte[] key, byte[] targetPrefix, List<byte[]> optional);

  /** Whether the body sees a write of this key that has not committed yet, and may be lost. */
  boolean isPending(byte[] key);

  /** Whether a read of this key would ask another node. */
  boolean needsRequest(byte[] key);

  /** Reads a key of a range that the transaction depends on already. Takes no room in it. */
  byte @Nullable [] getCovered(byte[] key);

  /** False only if the body has neither read nor listed the value of this key of a map. */
  boolean mayHaveSeen(byte[] key);

  /** As {@link Transaction#expireAt}, for a key as in {@link #getCovered}. */
  long expireAtCovered(byte[] key);

  /**
   * Takes one step of a count, with the body's writes. The commit checks the keys that it has
   * passed. Null if the caller must scan instead.
   */
  KeyQuery.@Nullable Answer count(KeyCount query);

  /**
   * Keeps the body's later writes out of a stream. The function takes a part of the range. It
   * returns null if the body has not written there since, and otherwise all entries of that part as
   * they are now.
   */
  Function<KeyRange, @Nullable List<KeyValue>> freeze(KeyRange range, boolean reverse);

  boolean isOfShardedStore();

  /**
   * Leaves updates to the commit, as {@link Transaction#update} does.
   *
   * @param updates adds, minima and maxima of one key, and all updates of that key
   * @return for use after the commit: the state of the key before these updates
   */
  Supplier<Mutation> defer(List<Update> updates);
}
