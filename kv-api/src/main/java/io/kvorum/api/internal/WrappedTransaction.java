// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The internals of a transaction that an application has wrapped: it sees every read and write. */
record WrappedTransaction(Transaction tx) implements TransactionInternals {
  private static final int BATCH = 256;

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
  public long count(KeyRange range, Predicate<byte[]> filter) {
    long count = 0;
    for (KeyRange rest = range; ; ) {
      List<KeyValue> batch = tx.scan(rest, BATCH);
      count += batch.stream().map(KeyValue::key).filter(filter).count();
      if (batch.size() < BATCH) {
        return count;
      }
      rest = Ranges.after(range, batch.get(BATCH - 1).key(), false);
    }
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
