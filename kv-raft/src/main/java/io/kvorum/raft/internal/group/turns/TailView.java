// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.AssumedWrites;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.raft.internal.group.turns.PendingRequest.Change;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The writes that will probably commit above one snapshot: those of the requests between two places
 * that fit. Immutable; arrays are not copied.
 */
public record TailView(
    @Nullable WriteTree writes,
    long above,
    long below,
    Predicate<PendingRequest> fits,
    Runnable onRelease) {

  /** The most bytes that one request assumes. Each replica logs and compares them once more. */
  public static final int MAX_ASSUMED_BYTES = 16 * 1024;

  public static final TailView EMPTY = new TailView(null, 0, 0);

  TailView(@Nullable WriteTree writes, long above, long below) {
    this(writes, above, below, _ -> true, () -> {});
  }

  /** Ends the use of a view from {@link Tail#viewAt}; once. */
  public void release() {
    onRelease.run();
  }

  /** The bytes of its key and value. */
  public static long size(Mutation write) {
    return write.key().length + (write instanceof Mutation.Put put ? put.value().length : 0L);
  }

  public boolean isEmpty() {
    return writes == null || writes.highest() <= above;
  }

  /** Whether a write of this key is pending. */
  public boolean has(byte[] key) {
    return lastOf(key, _ -> true) != null;
  }

  /** The first key of a range, in one direction, of which a write is pending; null if none. */
  public byte @Nullable [] firstIn(KeyRange range, boolean reverse) {
    WriteTree first = isEmpty() ? null : find(writes, sideOf(range), reverse, _ -> true);
    return first == null ? null : first.key();
  }

  /** All such keys. It finds each one when it is asked for. */
  public Stream<byte[]> keysIn(KeyRange range, boolean reverse) {
    return Stream.iterate(
        firstIn(range, reverse),
        Objects::nonNull,
        key -> firstIn(Ranges.after(range, key, reverse), reverse));
  }

  /** The last request that changes a key of these ranges; null if there is none. */
  @Nullable PendingRequest lastWriterIn(List<KeyRange> ranges) {
    WriteTree last = null;
    for (KeyRange range : ranges) {
      last = newest(writes, sideOf(range), last);
    }
    return last == null ? null : last.request();
  }

  /** Whether a request could assume what the pending writes make of this key. */
  boolean canAssume(byte[] key) {
    Mutation write = changeOf(key).write();
    return write == null || (AssumedWrites.canBeAssumed(write) && size(write) <= MAX_ASSUMED_BYTES);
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
    Deque<Update> updates = new ArrayDeque<>(0);
    WriteTree base =
        lastOf(
            key,
            write -> {
              write.change().updates().reversed().forEach(updates::addFirst);
              return write.change().write() != null;
            });
    return new Change(base == null ? null : base.change().write(), List.copyOf(updates));
  }

  private @Nullable WriteTree lastOf(byte[] key, Predicate<WriteTree> wanted) {
    return find(writes, other -> Arrays.compareUnsigned(other, key), true, wanted);
  }

  /* Below 0 for a key before the range, and above 0 for one behind it. */
  private static ToIntFunction<byte[]> sideOf(KeyRange range) {
    byte[] start = range.start();
    byte[] end = range.end();
    return key -> {
      if (start != null && Arrays.compareUnsigned(key, start) < 0) {
        return -1;
      }
      return end != null && Arrays.compareUnsigned(key, end) >= 0 ? 1 : 0;
    };
  }

  /* Walks over the writes of some keys until one is wanted. In reverse, the newest comes first. */
  private @Nullable WriteTree find(
      @Nullable WriteTree tree,
      ToIntFunction<byte[]> keys,
      boolean reverse,
      Predicate<WriteTree> wanted) {
    if (tree == null || tree.highest() <= above || tree.lowest() >= below) {
      return null;
    }
    int side = keys.applyAsInt(tree.key());
    if (side != 0) {
      return find(side < 0 ? tree.right() : tree.left(), keys, reverse, wanted);
    }
    WriteTree found = find(reverse ? tree.right() : tree.left(), keys, reverse, wanted);
    if (found != null) {
      return found;
    }
    return shows(tree) && wanted.test(tree)
        ? tree
        : find(reverse ? tree.left() : tree.right(), keys, reverse, wanted);
  }

  private @Nullable WriteTree newest(
      @Nullable WriteTree tree, ToIntFunction<byte[]> keys, @Nullable WriteTree known) {
    long least = known == null ? above : known.place();
    if (tree == null || tree.highest() <= least) {
      return known;
    }
    int side = keys.applyAsInt(tree.key());
    if (side != 0) {
      return newest(side < 0 ? tree.right() : tree.left(), keys, known);
    }
    WriteTree best = tree.place() > least && shows(tree) ? tree : known;
    return tree.left() != null && tree.left().highest() == tree.highest()
        ? newest(tree.right(), keys, newest(tree.left(), keys, best))
        : newest(tree.left(), keys, newest(tree.right(), keys, best));
  }

  private boolean shows(WriteTree write) {
    return write.place() > above && write.place() < below && fits.test(write.request());
  }

  /**
   * Predicts the state machine's check of a transaction that follows these writes.
   *
   * @param isComplete whether no other write can lie above the transaction's snapshot
   * @return null if it will probably pass
   */
  Tail.@Nullable Refusal conflictOf(TransactionRequest transaction, boolean isComplete) {
    Set<byte[]> judged = new TreeSet<>(Arrays::compareUnsigned);
    for (Mutation write : transaction.assumed()) {
      WriteTree last = lastOf(write.key(), _ -> true);
      Change found = last == null ? null : last.change();
      // Only the store knows the result of an update.
      if (found == null ? isComplete : found.updates().isEmpty() && !write.equals(found.write())) {
        return conflict(ConflictKind.READ, write.key());
      }
      judged.add(write.key());
    }
    for (Mutation write : transaction.mutations()) {
      if (judged.add(write.key()) && has(write.key())) {
        return conflict(ConflictKind.WRITE, write.key());
      }
    }
    for (byte[] key : transaction.readKeys()) {
      if (!judged.contains(key) && has(key)) {
        return conflict(ConflictKind.READ, key);
      }
    }
    for (KeyRange range : transaction.readRanges()) {
      byte[] key = firstIn(range, false);
      if (key != null) {
        return conflict(ConflictKind.READ, key);
      }
    }
    return null;
  }

  private Tail.Refusal conflict(ConflictKind kind, byte[] key) {
    WriteTree last = lastOf(key, _ -> true);
    return new Tail.Refusal(new Outcome.Conflict(kind, key), last == null ? null : last.request());
  }
}
