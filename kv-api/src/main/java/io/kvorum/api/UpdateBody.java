// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.call.Preconditions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A write with updates as the body of a transaction: under a guard, over several groups, or for a
 * store whose log cannot apply them. The body reads the keys of conditions. It leaves the other
 * keys to the commit where it can, so that concurrent adds are no conflict.
 *
 * <p>The log takes only numeric updates from a transaction. So a new expiry is a read and a put in
 * the first run. If that run has found a number and does not commit, later runs use {@link
 * #renewal}.
 */
final class UpdateBody implements Function<Transaction, Supplier<UpdateResult>> {

  /** The numbers cost a read for each key after the commit. A longer write reads them before. */
  private static final int MAX_DEFERRED = 1_024;

  private final List<Mutation> mutations = new ArrayList<>();
  private final List<Update> updates = new ArrayList<>();

  // The runs come one after the other.
  private final Set<ByteBuffer> numbersFound = new HashSet<>();
  private boolean mayRenew = true;
  private boolean hasRenewed;

  /** Copies the arguments: the body may run after the call has returned. */
  UpdateBody(List<Mutation> mutations, List<Update> updates) {
    Preconditions.notNull(mutations, "mutations");
    Preconditions.notNull(updates, "updates");
    if (updates.isEmpty()) {
      throw new InvalidArgumentException(
          "the list of updates is empty; to write only mutations, call write(mutations)");
    }
    Set<ByteBuffer> keys = new HashSet<>();
    for (Update update : updates) {
      Preconditions.notNull(update, "update");
      keys.add(ByteBuffer.wrap(update.key()));
      this.updates.add(update);
    }
    for (Mutation mutation : mutations) {
      this.mutations.add(copy(mutation));
      if (keys.contains(ByteBuffer.wrap(mutation.key()))) {
        throw new InvalidArgumentException(
            "invalid write: a key has both a mutation and an update; use only one of them"
                + " for each key");
      }
    }
  }

  /** A mutation that shares no array with the given one. */
  static Mutation copy(Mutation mutation) {
    Preconditions.notNull(mutation, "mutation");
    Preconditions.notNull(mutation.key(), "key");
    if (!(mutation instanceof Mutation.Put put)) {
      return Mutation.delete(mutation.key());
    }
    Preconditions.notNull(put.value(), "value");
    return new Mutation.Put(
        put.key().clone(), put.value().clone(), put.expireAt(), put.timeToLiveMillis());
  }

  UpdateResult run(ReplicatedKv store) {
    ReplicatedKv call = store.withOneDeadline();
    try {
      return call.transact(this).get();
    } catch (InvalidArgumentException e) {
      if (!runsAgainAfter(e)) {
        throw e;
      }
      return call.transact(this).get();
    }
  }

  CompletableFuture<UpdateResult> runAsync(ReplicatedKv store) {
    ReplicatedKv call = store.withOneDeadline();
    return AsyncCall.extend(
        call.transactAsync(this),
        first ->
            first
                .exceptionallyCompose(error ->
                    runsAgainAfter(error)
                        ? AsyncCall.answerOf(call.transactAsync(this))
                        : CompletableFuture.failedFuture(error))
                .thenApply(Supplier::get));
  }

  /* A refused renewal has written nothing. A run that reads the key finds out why. */
  private boolean runsAgainAfter(Throwable error) {
    mayRenew = false;
    return hasRenewed
        && (error instanceof CompletionException ? error.getCause() : error)
            instanceof InvalidArgumentException;
  }

  /** Returns the result, which is complete once the transaction has ended. */
  @Override
  public Supplier<UpdateResult> apply(Transaction tx) {
    Map<ByteBuffer, List<Update>> deferred = deferrable();
    Map<ByteBuffer, Supplier<Mutation>> states = new HashMap<>();
    Map<ByteBuffer, Mutation> changed = new LinkedHashMap<>();
    for (int i = 0; i < updates.size(); i++) {
      Update update = updates.get(i);
      ByteBuffer key = ByteBuffer.wrap(update.key());
      if (deferred.containsKey(key)) {
        continue;
      } else if (!states.containsKey(key)) {
        Mutation stored = current(tx, update.key());
        states.put(key, () -> stored);
        if (stored instanceof Mutation.Put put && put.value().length == Long.BYTES) {
          numbersFound.add(key);
        }
      }
      if (apply(update, states, changed) == null) {
        UpdateResult unmet = UpdateResult.unmet(i, tx.get(update.key()));
        return () -> unmet;
      }
    }
    mutations.forEach(mutation -> write(tx, mutation));
    changed.values().forEach(mutation -> write(tx, mutation));
    deferred.forEach((key, own) -> states.put(key, tx.internals().defer(numeric(own))));
    AtomicReference<@Nullable Commit> commit = new AtomicReference<>();
    tx.onCommit(commit::set);
    return () -> applied(commit.get(), states);
  }

  /* The updates of each key that need not be read. */
  private Map<ByteBuffer, List<Update>> deferrable() {
    Map<ByteBuffer, List<Update>> byKey = new LinkedHashMap<>();
    if (updates.size() <= MAX_DEFERRED) {
      updates.forEach(update ->
          byKey
              .computeIfAbsent(ByteBuffer.wrap(update.key()), first -> new ArrayList<>())
              .add(update));
      byKey.values().removeIf(own -> !own.stream().allMatch(this::canDefer));
    }
    return byKey;
  }

  private boolean canDefer(Update update) {
    return update.kind().isNumeric()
        || (update.kind() == Update.Kind.EXPIRE
            && mayRenew
            && numbersFound.contains(ByteBuffer.wrap(update.key())));
  }

  private List<Update> numeric(List<Update> deferred) {
    hasRenewed |= deferred.stream().anyMatch(update -> !update.kind().isNumeric());
    return deferred.stream()
        .flatMap(update -> update.kind().isNumeric() ? Stream.of(update) : renewal(update))
        .toList();
  }

  /*
   * Numeric updates that give a number a new expiry, and keep its value. An absent key becomes the
   * lowest long, so the subtraction overflows and the log refuses the transaction.
   */
  private static Stream<Update> renewal(Update expire) {
    byte[] key = expire.key();
    return Stream.of(
        Update.max(key, Long.MIN_VALUE),
        Update.add(key, -1),
        Update.add(key, 1).withTimeToLive(Duration.ofMillis(expire.timeToLiveMillis())));
  }

  /* The new state of the key; null if the condition does not hold. */
  @SuppressWarnings("ReferenceEquality")
  private static @Nullable Mutation apply(
      Update update,
      Map<ByteBuffer, Supplier<Mutation>> states,
      Map<ByteBuffer, Mutation> changed) {
    ByteBuffer key = ByteBuffer.wrap(update.key());
    Mutation earlier = changed.get(key);
    Mutation before = earlier == null ? Objects.requireNonNull(states.get(key)).get() : earlier;
    Mutation after = update.applyTo(before);
    if (after != null && after != before) {
      changed.put(key, after);
    }
    return after;
  }

  /* Repeats the updates on the states that they have met. */
  private UpdateResult applied(
      @Nullable Commit commit, Map<ByteBuffer, Supplier<Mutation>> states) {
    Map<ByteBuffer, Mutation> changed = new HashMap<>();
    List<Long> numbers = new ArrayList<>();
    for (Update update : updates) {
      Mutation after = Objects.requireNonNull(apply(update, states, changed));
      if (update.kind().isNumeric()) {
        numbers.add(Codec.int64().decode(((Mutation.Put) after).value()));
      }
    }
    return UpdateResult.applied(mutations.isEmpty() && changed.isEmpty() ? null : commit, numbers);
  }

  /** The state of a key in a transaction, for {@link Update#applyTo}. */
  static Mutation current(Transaction tx, byte[] key) {
    byte[] value = tx.get(key);
    return value == null
        ? new Mutation.Delete(key)
        : new Mutation.Put(key, value, tx.expireAt(key));
  }

  /** Writes a mutation through a transaction. */
  static void write(Transaction tx, Mutation mutation) {
    Preconditions.notNull(mutation, "mutation");
    if (!(mutation instanceof Mutation.Put put)) {
      tx.delete(mutation.key());
    } else if (put.timeToLiveMillis() == 0) {
      tx.put(put.key(), put.value(), put.expireAt());
    } else {
      tx.put(put.key(), put.value(), Duration.ofMillis(put.timeToLiveMillis()));
    }
  }
}
