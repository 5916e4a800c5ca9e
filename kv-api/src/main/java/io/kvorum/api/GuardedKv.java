// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Preconditions;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A store whose writes are transactions that check a guard first. */
final class GuardedKv extends ForwardingKv {

  private static final String NO_STREAM =
      "a stream cannot be guarded by a lock; write it under a new key, then store"
          + " that key's name with a guarded put";
  private static final String NO_PREFIX =
      "deletePrefix cannot be guarded by a lock; scan the range and delete its keys"
          + " in a transaction";

  /**
   * A guard checks a transaction once: a second check would judge the transaction's own writes. The
   * guards are held weakly too, since a guard may refer to its transaction.
   */
  private static final Map<TransactionInternals, Set<Guard>> PASSED =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Guard guard;

  GuardedKv(ReplicatedKv kv, Guard guard) {
    super(kv);
    this.guard = guard;
  }

  /** Makes the commit of a transaction depend on all guards of a store, if it has any. */
  static void checkGuards(ReplicatedKv store, Transaction tx) {
    for (Guard guard : store.guards()) {
      Set<Guard> passed =
          PASSED.computeIfAbsent(
              tx.internals(), first -> Collections.newSetFromMap(new WeakHashMap<>()));
      if (!passed.contains(guard)) {
        guard.check(tx);
        passed.add(guard);
      }
    }
  }

  /** The store below all guards. */
  static ReplicatedKv unguarded(ReplicatedKv store) {
    return store instanceof GuardedKv guarded ? unguarded(guarded.delegate()) : store;
  }

  /** Refuses a transaction that belongs to another store than the given keys. */
  static void checkOwns(ReplicatedKv store, Transaction transaction, Supplier<String> keys) {
    Preconditions.notNull(transaction, "transaction");
    if (!store.owns(transaction)) {
      throw new InvalidArgumentException(
          "cannot use the keys \""
              + keys.get()
              + "\" in this transaction, because they belong to another store; create the"
              + " transaction and its maps and leases from the same ReplicatedKv");
    }
  }

  @Override
  protected ReplicatedKv wrap(ReplicatedKv view) {
    return new GuardedKv(view, guard);
  }

  @Override
  public List<Guard> guards() {
    return Stream.concat(super.guards().stream(), Stream.of(guard)).toList();
  }

  @Override
  public <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    return super.transact(guarded(body));
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> transactAsync(
      Function<Transaction, T> body) {
    return super.transactAsync(guarded(body));
  }

  private <T extends @Nullable Object> Function<Transaction, T> guarded(
      Function<Transaction, T> body) {
    Preconditions.notNull(body, "body");
    return tx -> {
      checkGuards(this, tx);
      return body.apply(tx);
    };
  }

  @Override
  public Commit put(byte[] key, byte[] value) {
    return write(List.of(Mutation.put(key, value)));
  }

  @Override
  public Commit delete(byte[] key) {
    return write(List.of(Mutation.delete(key)));
  }

  @Override
  public Commit write(List<Mutation> mutations) {
    AtomicReference<Commit> commit = new AtomicReference<>();
    return known(transact(written(mutations, commit)));
  }

  @Override
  public CompletableFuture<Commit> putAsync(byte[] key, byte[] value) {
    return writeAsync(List.of(Mutation.put(key, value)));
  }

  @Override
  public CompletableFuture<Commit> deleteAsync(byte[] key) {
    return writeAsync(List.of(Mutation.delete(key)));
  }

  @Override
  public CompletableFuture<Commit> writeAsync(List<Mutation> mutations) {
    Preconditions.notNull(mutations, "mutations");
    List<Mutation> copies = mutations.stream().map(UpdateBody::copy).toList(); // for a later body
    AtomicReference<Commit> commit = new AtomicReference<>();
    return AsyncCall.extend(
        transactAsync(written(copies, commit)), call -> call.thenApply(GuardedKv::known));
  }

  @Override
  public UpdateResult write(List<Mutation> mutations, List<Update> updates) {
    return new UpdateBody(mutations, updates).run(this);
  }

  @Override
  public CompletableFuture<UpdateResult> writeAsync(
      List<Mutation> mutations, List<Update> updates) {
    return new UpdateBody(mutations, updates).runAsync(this);
  }

  private static Commit known(AtomicReference<Commit> commit) {
    return Objects.requireNonNull(commit.get(), "the write returned no commit");
  }

  private static Function<Transaction, AtomicReference<Commit>> written(
      List<Mutation> mutations, AtomicReference<Commit> commit) {
    Preconditions.notNull(mutations, "mutations");
    if (mutations.isEmpty()) {
      throw new InvalidArgumentException("a write needs at least one mutation");
    }
    return tx -> {
      mutations.forEach(mutation -> UpdateBody.write(tx, mutation));
      tx.onCommit(commit::set);
      return commit;
    };
  }

  @Override
  public Commit deletePrefix(byte[] prefix) {
    throw new UnsupportedOperationException(NO_PREFIX);
  }

  @Override
  public CompletableFuture<Commit> deletePrefixAsync(byte[] prefix) {
    throw new UnsupportedOperationException(NO_PREFIX);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, long expireAt) {
    throw new UnsupportedOperationException(NO_STREAM);
  }

  @Override
  public Commit putStream(byte[] key, InputStream value, Duration timeToLive) {
    throw new UnsupportedOperationException(NO_STREAM);
  }
}
