// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.Commit;
import io.kvorum.api.ForwardingKv;
import io.kvorum.api.Guard;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.UpdateResult;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The store behind {@code with(ReadOptions)} of a map, table or queue. It overrides the calls that
 * those make, and never reaches the application. Nothing wraps it.
 */
public final class ReadOnlyKv extends ForwardingKv {

  private final ReadOptions options;

  public ReadOnlyKv(ReplicatedKv kv, ReadOptions options) {
    super(kv instanceof ReadOnlyKv view ? view.delegate() : kv);
    this.options = optionsOf(kv, Preconditions.notNull(options, "options"));
  }

  /** The options for a read of any store. A view of one timestamp refuses all other options. */
  public static ReadOptions optionsOf(ReplicatedKv kv, ReadOptions asked) {
    if (!(kv instanceof ReadOnlyKv view)) {
      return asked;
    } else if (DefaultRead.is(asked)) {
      return view.options;
    } else if (view.options instanceof ReadOptions.At at
        && !at.equals(Preconditions.notNull(asked, "options"))) {
      throw new InvalidArgumentException(
          "this view reads at timestamp " + at.timestamp() + " only, and not with " + asked);
    }
    return asked;
  }

  /** Refuses such a view, for a call that writes or follows the newest state. */
  public static void refuse(ReplicatedKv kv) {
    if (kv instanceof ReadOnlyKv) {
      throw refusal();
    }
  }

  public static UnsupportedOperationException refusal() {
    return new UnsupportedOperationException(
        "a view from with(ReadOptions) only reads; use the map, table or queue itself");
  }

  @Override
  protected ReplicatedKv wrap(ReplicatedKv view) {
    return new ReadOnlyKv(view, options);
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions asked) {
    return super.get(key, optionsOf(this, asked));
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(byte[] key, ReadOptions asked) {
    return super.getAsync(key, optionsOf(this, asked));
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys, ReadOptions asked) {
    return super.getAll(keys, optionsOf(this, asked));
  }

  @Override
  public List<KeyValue> scan(KeyRange range, int limit, ReadOptions asked) {
    return super.scan(range, limit, optionsOf(this, asked));
  }

  @Override
  public MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions asked) {
    return super.openCursor(range, reverse, optionsOf(this, asked));
  }

  @Override
  public ReplicatedKv guardedBy(Guard guard) {
    throw refusal();
  }

  @Override
  public boolean owns(Transaction transaction) {
    throw refusal();
  }

  @Override
  public Commit put(byte[] key, byte[] value) {
    throw refusal();
  }

  @Override
  public Commit delete(byte[] key) {
    throw refusal();
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    throw refusal();
  }

  @Override
  public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    throw refusal();
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    throw refusal();
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    throw refusal();
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    throw refusal();
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    throw refusal();
  }

  @Override
  public CompletableFuture<UpdateResult> writeAsync(
      List<Mutation> mutations, List<Update> updates) {
    throw refusal();
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    throw refusal();
  }
}
