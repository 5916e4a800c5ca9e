// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The base class of a transaction that passes every call on to another. A {@link ForwardingKv} that
 * wants to see the reads and writes of a body hands the body such a transaction. As there, it must
 * not change keys or values.
 *
 * @since 0.11
 */
public abstract class ForwardingTransaction implements Transaction {

  private final Transaction transaction;

  /** Wraps the transaction of one run of a body. */
  protected ForwardingTransaction(Transaction transaction) {
    this.transaction = Preconditions.notNull(transaction, "transaction");
  }

  @Override
  public long readTimestamp() {
    return transaction.readTimestamp();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return transaction.get(key);
  }

  @Override
  public @Nullable LargeValue openStream(byte[] key) {
    return transaction.openStream(key);
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys) {
    return transaction.getAll(keys);
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit) {
    return transaction.scan(range, limit);
  }

  @Override
  public List<KeyValue> reverseScan(KeyRange range, int limit) {
    return transaction.reverseScan(range, limit);
  }

  @Override
  public long expireAt(byte[] key) {
    return transaction.expireAt(key);
  }

  @Override
  public void put(byte[] key, byte[] value, long expireAt) {
    transaction.put(key, value, expireAt);
  }

  @Override
  public void put(byte[] key, byte[] value, Duration timeToLive) {
    transaction.put(key, value, timeToLive);
  }

  @Override
  public void putWithExpiryOf(byte[] key, byte[] value, byte[] owner) {
    transaction.putWithExpiryOf(key, value, owner);
  }

  @Override
  public boolean copy(byte[] from, byte[] to) {
    return transaction.copy(from, to);
  }

  @Override
  public boolean update(Update update) {
    return transaction.update(update);
  }

  @Override
  public void delete(byte[] key) {
    transaction.delete(key);
  }

  @Override
  public void onCommit(Consumer<Commit> listener) {
    transaction.onCommit(listener);
  }

  /**
   * Internal.
   *
   * @hidden
   */
  @Override
  public final TransactionInternals internals() {
    return transaction.internals();
  }
}
