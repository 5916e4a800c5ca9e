// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The internals of a transaction that an application has wrapped: it sees every read and write. */
record WrappedTransaction(Transaction tx) implements TransactionInternals {

  @Override
  public boolean belongTo(Transaction other) {
    return false;
  }

  @Override
  public void prefetch(Supplier<List<byte[]>> keys, List<byte[]> optional) {}

  @Override
  public void prefetchWithTarget(byte[] key, byte[] targetPrefix, List<byte[]> optional) {}

  @Override
  public boolean needsRequest(byte[] key) {
    return false;
  }

  @Override
  public byte @Nullable [] getCovered(byte[] key) {
    return tx.get(key);
  }

  @Override
  public boolean mayHaveSeen(byte[] key) {
    return true;
  }

  @Override
  public long expireAtCovered(byte[] key) {
    return tx.expireAt(key);
  }

  @Override
  public KeyQuery.@Nullable Answer count(KeyCount query) {
    return null;
  }

  /* It may be. */
  @Override
  public boolean isOfShardedStore() {
    return true;
  }

  @Override
  public boolean canDefer() {
    return false;
  }

  @Override
  public Supplier<Mutation> defer(List<Update> updates) {
    throw new IllegalStateException("internal error: a wrapped transaction defers no updates");
  }
}
