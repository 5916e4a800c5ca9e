// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.Update;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns the updates of a request into mutations, from the values that the batch holds. */
final class Updates {

  private static final byte[] NO_BYTES = {};

  private final RaftBatch batch;

  Updates(RaftBatch batch) {
    this.batch = batch;
  }

  /**
   * The effect of some updates. Nothing is written yet.
   *
   * @param mutations those of the request, then one for each key that the updates change
   * @param numbers the result of each add, min and max
   * @param unmet null if all conditions hold
   */
  record Effect(List<Mutation> mutations, List<Long> numbers, Outcome.@Nullable Unmet unmet) {}

  /** Stands for the updates where only their keys count: for holdings and locks. */
  static List<Mutation> asWrites(List<Update> updates) {
    return updates.isEmpty()
        ? List.of()
        : updates.stream()
            .<Mutation>map(update -> new Mutation.Put(update.key(), NO_BYTES, 0))
            .toList();
  }

  /**
   * @throws InvalidArgumentException if a value is no number, a sum overflows, or a key has a
   *     mutation too
   */
  @SuppressWarnings("ReferenceEquality")
  Effect of(List<Mutation> mutations, List<Update> updates, long now) {
    Set<ByteBuffer> written = new HashSet<>();
    mutations.forEach(mutation -> written.add(ByteBuffer.wrap(mutation.key())));
    Map<ByteBuffer, Mutation> changed = new LinkedHashMap<>();
    List<Long> numbers = new ArrayList<>();
    for (int i = 0; i < updates.size(); i++) {
      Update update = updates.get(i);
      byte[] key = update.key();
      if (written.contains(ByteBuffer.wrap(key))) {
        throw new InvalidArgumentException("a key has both a mutation and an update in one write");
      }
      Mutation earlier = changed.get(ByteBuffer.wrap(key));
      Mutation before = earlier == null ? stored(key, now) : earlier;
      Mutation after = before == null ? null : update.applyTo(before);
      if (after == null) {
        return new Effect(List.of(), List.of(), unmet(i, stored(key, now), now));
      }
      if (after != before) {
        changed.put(ByteBuffer.wrap(key), after);
      }
      if (update.kind().isNumeric()) {
        numbers.add(Codec.int64().decode(((Mutation.Put) after).value()));
      }
    }
    List<Mutation> all = new ArrayList<>(mutations);
    all.addAll(changed.values());
    return new Effect(all, numbers, null);
  }

  /**
   * The same transaction, as if it had read the keys of its updates just now and written the
   * results. It must have passed every check, so all its reads are still valid.
   */
  TransactionRequest resolve(TransactionRequest transaction, long now) {
    if (transaction.updates().isEmpty()) {
      return transaction;
    }
    Effect effect = of(transaction.mutations(), transaction.updates(), now);
    if (effect.unmet() != null) {
      throw new InvalidArgumentException(
          transaction.updates().get(effect.unmet().index())
              + " has found a large value, which is no number; nothing was written");
    }
    List<byte[]> readKeys = new ArrayList<>(transaction.readKeys());
    transaction.updates().forEach(update -> readKeys.add(update.key()));
    return new TransactionRequest(
            now - 1, effect.mutations(), readKeys, transaction.readRanges(), transaction.copies())
        .with(transaction.priority());
  }

  /* The stored value as a mutation; null for a large value. */
  private @Nullable Mutation stored(byte[] key, long now) {
    if (batch.largeAt(key, now) != null) {
      return null;
    }
    byte[] value = batch.getAt(key, now);
    return value == null
        ? new Mutation.Delete(key)
        : new Mutation.Put(key, value, batch.expiryAt(key, now));
  }

  private static Outcome.Unmet unmet(int index, @Nullable Mutation stored, long now) {
    if (stored instanceof Mutation.Put put && put.value().length <= InterpreterLimits.FOUND_BYTES) {
      return new Outcome.Unmet(now, index, put.value(), false);
    }
    return new Outcome.Unmet(now, index, null, !(stored instanceof Mutation.Delete));
  }
}
