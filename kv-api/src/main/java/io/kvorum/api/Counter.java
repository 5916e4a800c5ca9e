// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.Owners.Use;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A replicated number that any number of threads and replicas add to without conflicts. It is a
 * view of one key, so it costs nothing to create. The key holds the bytes of {@link Codec#int64},
 * and an absent key counts as 0. Thread-safe.
 *
 * <p>Each method is one call of the store, with its deadline and its errors. An add takes effect
 * exactly once. A sum beyond the range of a long is refused with {@link InvalidArgumentException},
 * and so is a value that does not have 8 bytes. Any 8 bytes count as a number, text too.
 *
 * <pre>{@code
 * Counter sold = kv.counter("sold/tea");
 * long now = sold.add(3);
 * }</pre>
 */
public final class Counter {

  private final ReplicatedKv kv;
  private final String name;
  private final byte[] key;
  private final Ownership ownership;
  private final @Nullable Duration window;

  private Counter(ReplicatedKv kv, String name, Ownership ownership, @Nullable Duration window) {
    this.kv = kv;
    this.ownership = ownership;
    this.name = name;
    this.key = Codec.utf8().encode(name);
    this.window = window;
    var _ = adding(0); // refuses a bad name or window now
  }

  static Counter of(ReplicatedKv kv, KeyOwner.Kind kind, String name) {
    Preconditions.notNull(name, "name");
    return new Counter(kv, name, Ownership.of(kv, new KeyOwner(kind, name)), null);
  }

  /** Adds one; returns the new number. */
  public long increment() {
    return add(1);
  }

  /** Adds a number, which may be negative; returns the new number. */
  public long add(long delta) {
    return ownership.admit(kv, Use.WRITE).update(adding(delta)).numbers().get(0);
  }

  /** Adds at once, also inside the body of a transaction. */
  long addBesideBody(long delta) {
    return StoreInternals.of(kv).besideBody(() -> add(delta));
  }

  /** This counter, with one deadline from now for all its calls. */
  Counter withOneDeadline() {
    return new Counter(kv.withOneDeadline(), name, ownership, window);
  }

  /** See {@link #add(long)}. */
  public CompletableFuture<Long> addAsync(long delta) {
    return AsyncCall.extend(
        ownership.admitAsync(kv, Use.WRITE, store -> store.updateAsync(adding(delta))),
        call -> call.thenApply(result -> result.numbers().get(0)));
  }

  /**
   * Adds when the transaction commits. The transaction does not read the counter, so other adds do
   * not conflict with the transaction. A guard of the counter's store is checked in that
   * transaction.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public void add(Transaction transaction, long delta) {
    GuardedKv.checkOwns(kv, transaction, () -> name);
    ownership.check(kv, Use.WRITE);
    GuardedKv.checkGuards(kv, transaction);
    var _ = transaction.update(adding(delta));
  }

  /**
   * Returns the newest number, linearizable. In the body of a transaction the commit checks this
   * read, but only {@link #get(Transaction)} includes the transaction's own adds.
   */
  public long get() {
    return decode(kv.get(key));
  }

  /**
   * Returns the number that a read with these options sees. No transaction checks this read.
   *
   * @since 0.6
   */
  public long get(ReadOptions options) {
    return decode(kv.get(key, options));
  }

  /**
   * Returns the number that a transaction sees, with its own adds. Other adds then conflict with
   * the transaction.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public long get(Transaction transaction) {
    GuardedKv.checkOwns(kv, transaction, () -> name);
    return decode(transaction.get(key));
  }

  private long decode(byte @Nullable [] value) {
    try {
      return value == null ? 0 : Codec.int64().decode(value);
    } catch (InvalidArgumentException e) {
      throw new CodecException("value", key, e);
    }
  }

  /** Deletes the key, so that the counter begins at 0 again. */
  public Commit reset() {
    return ownership.admit(kv, Use.LIST).delete(key);
  }

  /**
   * Returns a view of this counter for rate limits: the first add opens a window, and the number
   * returns to 0 when the window ends. A number that exists already keeps its expiry.
   *
   * @param window a time to live, as in {@link Mutation#put(byte[], byte[], Duration)}
   */
  public Counter withWindow(Duration window) {
    Preconditions.notNull(window, "window");
    return new Counter(kv, name, ownership, window);
  }

  private Update adding(long delta) {
    Update add = Update.add(key, delta);
    return window == null ? add : add.withTimeToLiveIfAbsent(window);
  }
}
