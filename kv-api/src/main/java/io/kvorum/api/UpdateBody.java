// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A write with updates as the body of a transaction, for a store whose log cannot apply them. */
final class UpdateBody implements Function<Transaction, Supplier<UpdateResult>> {

  private final List<Mutation> mutations = new ArrayList<>();
  private final List<Update> updates = new ArrayList<>();

  /** Copies the arguments: the body may run after the call has returned. */
  UpdateBody(List<Mutation> mutations, List<Update> updates) {
    Given.notNull(mutations, "mutations");
    Given.notNull(updates, "updates");
    if (updates.isEmpty()) {
      throw new InvalidArgumentException("updates is empty; without one, call write(mutations)");
    }
    Set<ByteBuffer> keys = new HashSet<>();
    for (Update update : updates) {
      Given.notNull(update, "update");
      keys.add(ByteBuffer.wrap(update.key()));
      this.updates.add(update);
    }
    for (Mutation mutation : mutations) {
      this.mutations.add(copy(mutation));
      if (keys.contains(ByteBuffer.wrap(mutation.key()))) {
        throw new InvalidArgumentException("a key has both a mutation and an update in one write");
      }
    }
  }

  /** A mutation that shares no array with the given one. */
  static Mutation copy(Mutation mutation) {
    Given.notNull(mutation, "mutation");
    Given.notNull(mutation.key(), "key");
    if (!(mutation instanceof Mutation.Put put)) {
      return Mutation.delete(mutation.key());
    }
    Given.notNull(put.value(), "value");
    return new Mutation.Put(
        put.key().clone(), put.value().clone(), put.expireAt(), put.timeToLiveMillis());
  }

  /** Returns the result, which is complete once the transaction has ended. */
  @Override
  public Supplier<UpdateResult> apply(Transaction tx) {
    Map<ByteBuffer, Mutation> changed = new LinkedHashMap<>();
    List<Long> numbers = new ArrayList<>();
    for (int i = 0; i < updates.size(); i++) {
      Update update = updates.get(i);
      byte[] key = update.key();
      Mutation earlier = changed.get(ByteBuffer.wrap(key));
      Mutation before = earlier == null ? current(tx, key) : earlier;
      Mutation after = update.applyTo(before);
      if (after == null) {
        UpdateResult unmet = UpdateResult.unmet(i, tx.get(key));
        return () -> unmet;
      }
      if (after != before) {
        changed.put(ByteBuffer.wrap(key), after);
      }
      if (update.kind().isNumeric()) {
        numbers.add(Codec.int64().decode(((Mutation.Put) after).value()));
      }
    }
    mutations.forEach(mutation -> write(tx, mutation));
    changed.values().forEach(mutation -> write(tx, mutation));
    AtomicReference<@Nullable Commit> commit = new AtomicReference<>();
    tx.onCommit(commit::set);
    return () -> UpdateResult.applied(commit.get(), numbers);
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
    Given.notNull(mutation, "mutation");
    if (!(mutation instanceof Mutation.Put put)) {
      tx.delete(mutation.key());
    } else if (put.timeToLiveMillis() == 0) {
      tx.put(put.key(), put.value(), put.expireAt());
    } else {
      tx.put(put.key(), put.value(), Duration.ofMillis(put.timeToLiveMillis()));
    }
  }
}
