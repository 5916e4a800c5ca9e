// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.PendingRequest.Change;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The writes that will probably commit above one snapshot. Immutable; arrays are not copied. */
public final class TailView {

  public static final TailView EMPTY = new TailView(List.of());

  private final List<PendingRequest> newestFirst;

  TailView(List<PendingRequest> newestFirst) {
    this.newestFirst = newestFirst;
  }

  /** The bytes of its key and value. */
  public static long size(Mutation write) {
    return write.key().length + (write instanceof Mutation.Put put ? put.value().length : 0L);
  }

  public boolean isEmpty() {
    return newestFirst.isEmpty();
  }

  /** Whether a write of this key is pending. */
  public boolean has(byte[] key) {
    return writerOf(key) != null;
  }

  /** The last request that changes the key; null if there is none. */
  @Nullable PendingRequest writerOf(byte[] key) {
    long bits = isEmpty() ? 0 : PendingRequest.bitsOf(key);
    for (int i = 0; i < newestFirst.size(); i++) {
      if (newestFirst.get(i).changeOf(key, bits) != null) {
        return newestFirst.get(i);
      }
    }
    return null;
  }

  /** The keys in this range of which a write is pending. */
  public NavigableSet<byte[]> keysIn(KeyRange range) {
    if (isEmpty() || range.isEmpty()) {
      return Collections.emptyNavigableSet();
    }
    NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    newestFirst.forEach(request -> keys.addAll(Ranges.within(request.changes, range).keySet()));
    return keys;
  }

  /** Whether {@link #stateOf} asks for the stored state of this key. */
  public boolean needsStored(byte[] key) {
    Change change = changeOf(key);
    return change.write() == null && !change.updates().isEmpty();
  }

  /**
   * What the pending writes make of a key; null if they leave it as it is stored.
   *
   * @param stored the state of a key in the snapshot, as {@link Update#applyTo} takes it
   */
  public @Nullable Mutation stateOf(byte[] key, Function<byte[], Mutation> stored) {
    Change change = changeOf(key);
    if (change.updates().isEmpty()) {
      return change.write();
    }
    try {
      Mutation state = change.write() == null ? stored.apply(key) : change.write();
      for (Update update : change.updates()) {
        state = Objects.requireNonNullElse(update.applyTo(state), state);
      }
      return state;
    } catch (InvalidArgumentException | LargeValueException noNumber) {
      return change.write(); // the log tells the caller who has sent that update
    }
  }

  /* The changes of all requests as one. */
  private Change changeOf(byte[] key) {
    long bits = PendingRequest.bitsOf(key);
    Deque<Update> updates = new ArrayDeque<>(0);
    Mutation write = null;
    for (int i = 0; i < newestFirst.size() && write == null; i++) {
      Change change = newestFirst.get(i).changeOf(key, bits);
      if (change != null) {
        write = change.write();
        for (int last = change.updates().size() - 1; last >= 0; last--) {
          updates.addFirst(change.updates().get(last));
        }
      }
    }
    return new Change(write, List.copyOf(updates));
  }

  /** Whether a transaction has read or written one of these keys. */
  boolean concerns(TransactionRequest transaction) {
    return transaction.assumed().stream().anyMatch(write -> has(write.key()))
        || conflictOf(transaction, false) != null;
  }

  /**
   * Predicts the state machine's check of a transaction that follows these writes.
   *
   * @param isComplete whether no other write can lie above the transaction's snapshot
   * @return null if it will probably pass
   */
  Outcome.@Nullable Conflict conflictOf(TransactionRequest transaction, boolean isComplete) {
    Set<byte[]> assumed = new TreeSet<>(Arrays::compareUnsigned);
    for (Mutation write : transaction.assumed()) {
      Change found = changeOf(write.key());
      // Only the store knows the result of an update.
      if (found.updates().isEmpty()
          && (found.write() == null ? isComplete : !write.equals(found.write()))) {
        return new Outcome.Conflict(ConflictKind.READ, write.key());
      }
      assumed.add(write.key());
    }
    for (Mutation write : transaction.mutations()) {
      if (has(write.key()) && !assumed.contains(write.key())) {
        return new Outcome.Conflict(ConflictKind.WRITE, write.key());
      }
    }
    for (byte[] key : transaction.readKeys()) {
      if (has(key) && !assumed.contains(key)) {
        return new Outcome.Conflict(ConflictKind.READ, key);
      }
    }
    for (KeyRange range : transaction.readRanges()) {
      NavigableSet<byte[]> keys = keysIn(range);
      if (!keys.isEmpty()) {
        return new Outcome.Conflict(ConflictKind.READ, keys.first());
      }
    }
    return null;
  }
}
