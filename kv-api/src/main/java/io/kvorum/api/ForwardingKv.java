// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.Preconditions;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The base class of a wrapper: a store that passes every call on to another. Override the calls
 * that you want to record, delay or refuse. Each other overload ends in a method that this class
 * declares.
 *
 * <p>The maps, counters, tables and queues of a wrapper make their public calls on the wrapper. The
 * reads and writes in the body of a transaction are calls of its {@link Transaction}; see {@link
 * ForwardingTransaction}.
 *
 * <p>A wrapper uses the locks, counts and workers of its store. The steps of leases, counts and
 * reads through an index go to that store directly. So a wrapper must not change keys or values,
 * which is the job of a {@link Codec}, and it is no access control.
 *
 * <p>Dynamic proxies and spies, such as those of Spring and Mockito, work too. If a proxy passes on
 * the default methods, then {@code map}, {@code entries}, {@code counter} and {@code sequence}
 * return objects of the inner store, and the proxy sees none of their calls.
 *
 * <pre>{@code
 * class Timed extends ForwardingKv {
 *   Timed(ReplicatedKv kv) {
 *     super(kv);
 *   }
 *
 *   protected ReplicatedKv wrap(ReplicatedKv view) {
 *     return new Timed(view);
 *   }
 *
 *   public <T> T transact(Function<Transaction, T> body) {
 *     long begun = System.nanoTime();
 *     try {
 *       // A ForwardingTransaction around the body's argument would see its reads and writes.
 *       return super.transact(body);
 *     } finally {
 *       nanos.add(System.nanoTime() - begun);
 *     }
 *   }
 * }
 * }</pre>
 *
 * @since 0.11
 */
public abstract class ForwardingKv implements ReplicatedKv {

  private final ReplicatedKv kv;

  /** Wraps a store, which may be a wrapper too. */
  protected ForwardingKv(ReplicatedKv kv) {
    this.kv = Preconditions.notNull(kv, "kv");
  }

  /** Returns the wrapped store. */
  protected final ReplicatedKv delegate() {
    return kv;
  }

  /**
   * Returns a wrapper like this one around a view of the store, such as one with another timeout.
   * Kvorum creates such views often, so share any state with the new wrapper.
   */
  protected abstract ReplicatedKv wrap(ReplicatedKv view);

  @Override
  public Commit put(byte[] key, byte[] value) {
    return kv.put(key, value);
  }

  @Override
  public Commit delete(byte[] key) {
    return kv.delete(key);
  }

  @Override
  public Commit deletePrefix(byte[] prefix) {
    return kv.deletePrefix(prefix);
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    return kv.write(mutations);
  }

  @Override
  public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    return kv.write(mutations, updates);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, Duration timeToLive) {
    return kv.putStream(key, value, timeToLive);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, long expireAt) {
    return kv.putStream(key, value, expireAt);
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    return kv.transact(body);
  }

  @Override
  public RequestOutcome outcomeOf(RequestId id) {
    return kv.outcomeOf(id);
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions options) {
    return kv.get(key, options);
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys, ReadOptions options) {
    return kv.getAll(keys, options);
  }

  @Override
  public long readTimestamp(KeyRange range, ReadOptions options) {
    return kv.readTimestamp(range, options);
  }

  @Override
  public CompletableFuture<Long> readTimestampAsync(KeyRange range, ReadOptions options) {
    return kv.readTimestampAsync(range, options);
  }

  @Override
  public @Nullable LargeValue openStream(byte[] key, ReadOptions options) {
    return kv.openStream(key, options);
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions options) {
    return kv.scan(range, limit, options);
  }

  @Override
  public List<KeyValue> reverseScan(KeyRange range, int limit, ReadOptions options) {
    return kv.reverseScan(range, limit, options);
  }

  @Override
  public MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options) {
    return kv.openCursor(range, reverse, options);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs) {
    return kv.watch(range, afterTs);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(KeyRange range, long afterTs, Duration progressEvery) {
    return kv.watch(range, afterTs, progressEvery);
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    return kv.putAsync(key, value);
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    return kv.deleteAsync(key);
  }

  @Override
  public CompletableFuture<Commit> deletePrefixAsync(byte[] prefix) {
    return kv.deletePrefixAsync(prefix);
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    return kv.writeAsync(mutations);
  }

  @Override
  public CompletableFuture<UpdateResult> writeAsync(
      List<Mutation> mutations, List<Update> updates) {
    return kv.writeAsync(mutations, updates);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    return kv.transactAsync(body);
  }

  @Override
  public CompletableFuture<RequestOutcome> outcomeOfAsync(RequestId id) {
    return kv.outcomeOfAsync(id);
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(byte[] key, ReadOptions options) {
    return kv.getAsync(key, options);
  }

  @Override
  public CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return kv.scanAsync(range, limit, options);
  }

  @Override
  public CompletableFuture<List<KeyValue>> reverseScanAsync(
      KeyRange range, int limit, ReadOptions options) {
    return kv.reverseScanAsync(range, limit, options);
  }

  @Override
  public boolean owns(Transaction transaction) {
    return kv.owns(transaction);
  }

  @Override
  public ReplicatedKv withTimeout(Duration timeout) {
    return wrap(kv.withTimeout(timeout));
  }

  /**
   * Internal.
   *
   * @hidden
   */
  @Override
  public final ReplicatedKv withOneDeadline() {
    return wrap(kv.withOneDeadline());
  }

  /**
   * Internal.
   *
   * @hidden
   */
  @Override
  public List<Guard> guards() {
    return kv.guards();
  }

  /**
   * Internal.
   *
   * @hidden
   */
  @Override
  public final StoreInternals internals() {
    return kv.internals();
  }
}
