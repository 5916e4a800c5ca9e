// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.range.Ranges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One run of a transaction's body, in one group or over several. It belongs to the thread that made
 * it, see {@link ThreadConfinement}.
 */
public abstract sealed class TransactionAttempt implements Transaction, TransactionInternals
    permits OpenTransaction, DistributedTransaction {

  /** Opens values as streams. */
  public interface Streams {

    LargeValue of(byte[] value);

    @Nullable LargeValue at(byte[] key, long readTs);
  }

  final ThreadConfinement thread;

  /** The keys whose values the body has listed, through the transaction or the store. */
  final RangeSet listed = new RangeSet();

  private final List<Consumer<Commit>> listeners = new ArrayList<>();
  private @Nullable StoreReads storeReads;
  private @Nullable Streams streams;
  private boolean isPinned;

  TransactionAttempt(ThreadConfinement thread) {
    this.thread = thread;
  }

  /** The part in the group of a key. The first call for a group chooses its snapshot. */
  abstract OpenTransaction partFor(byte[] key);

  /** The pieces of a range, each with the part in its group, as in {@link #partFor}. */
  abstract Map<KeyRange, OpenTransaction> partsFor(KeyRange range);

  /** Call this before the body runs. */
  public final void openStreamsWith(Streams source) {
    streams = source;
  }

  /**
   * Fetches these keys together with the first key that the body reads in their group. They do not
   * join the read set. Call this before the body runs.
   */
  abstract void expect(List<byte[]> keys);

  /** The keys that the next run should {@link #expect}, because most bodies read the same again. */
  abstract List<byte[]> keysForNextRun();

  /** Has the {@link StoreReads} of this run use its snapshot. Call this before the body runs. */
  public final void pinStoreReads() {
    isPinned = true;
  }

  /** Whether the body may have read, through the store, a state that is newer than its snapshot. */
  public final boolean hasReadAhead() {
    return !isPinned && storeReads != null && !storeReads.isEmpty();
  }

  final StoreReads storeReads() {
    if (storeReads == null) {
      storeReads = new StoreReads(this, isPinned);
    }
    return storeReads;
  }

  @Override
  public final List<KeyValue> reverseScan(KeyRange range, int limit) {
    return listed(scan(range, limit, true), true);
  }

  @Override
  public final List<KeyValue> scan(KeyRange range, int limit) {
    return listed(scan(range, limit, false), false);
  }

  @Override
  public final Function<KeyRange, @Nullable List<KeyValue>> freeze(
      KeyRange range, boolean reverse) {
    thread.check();
    Map<OpenTransaction, Integer> marks = new HashMap<>();
    if (!range.isEmpty()) {
      partsFor(range).forEach((piece, part) -> marks.put(part, part.mark(piece)));
    }
    return rest -> {
      thread.check();
      if (marks.entrySet().stream()
          .noneMatch(at -> at.getKey().hasWrittenSince(rest, at.getValue()))) {
        return null;
      }
      List<KeyValue> found = new ArrayList<>();
      partsFor(rest)
          .forEach((piece, part) ->
              found.addAll(
                  reverse ? 0 : found.size(),
                  part.scanAt(piece, Objects.requireNonNull(marks.get(part)), reverse)));
      return listed(found, reverse);
    };
  }

  private List<KeyValue> listed(List<KeyValue> found, boolean reverse) {
    if (!found.isEmpty()) {
      byte[] first = found.get(0).key();
      byte[] last = found.get(found.size() - 1).key();
      listed.add((reverse ? last : first).clone(), Ranges.behind(reverse ? first : last, false));
    }
    return found;
  }

  @Override
  public final boolean mayHaveSeen(byte[] key) {
    thread.check();
    return listed.around(key) != null || partFor(key).hasRead(key);
  }

  @Override
  public final boolean isPending(byte[] key) {
    return partFor(key).hasPending(key);
  }

  abstract List<KeyValue> scan(KeyRange range, int limit, boolean reverse);

  @Override
  public final TransactionInternals internals() {
    return this;
  }

  /** Copies a value that is not large. */
  @Override
  public boolean copy(byte[] from, byte[] to) {
    byte[] value = get(from);
    if (value != null) {
      put(to, value);
    }
    return value != null;
  }

  @Override
  public final byte @Nullable [] getCovered(byte[] key) {
    thread.check();
    return partFor(key).get(key, true);
  }

  @Override
  public final long expireAtCovered(byte[] key) {
    thread.check();
    return partFor(key).expireAt(key, true);
  }

  @Override
  public final @Nullable LargeValue openStream(byte[] key) {
    Streams source = Objects.requireNonNull(streams);
    try {
      byte[] value = get(key);
      return value == null ? null : source.of(value);
    } catch (LargeValueException e) {
      OpenTransaction part = partFor(key);
      return source.at(part.originOf(key), part.snapshotTs());
    }
  }

  @Override
  public final void putWithExpiryOf(byte[] key, byte[] value, byte[] owner) {
    long expireAt = expireAt(owner);
    long millis = partFor(owner).ownTimeToLiveMillis(owner);
    if (millis != 0) {
      put(key, value, Duration.ofMillis(millis));
    } else {
      put(key, value, expireAt);
      partFor(key).keepsExpiry(key);
    }
  }

  @Override
  public final void onCommit(Consumer<Commit> listener) {
    thread.check();
    Preconditions.notNull(listener, "listener");
    listeners.add(listener);
  }

  /** The body has returned or thrown: any reference that it kept to this object is useless now. */
  public final void end() {
    thread.end();
    if (storeReads != null) {
      storeReads.end();
    }
    release();
  }

  /** Drops the entries that were cached for the body. */
  abstract void release();

  /**
   * To be asked after {@link #end}, before anything is committed.
   *
   * @throws IllegalStateException if another thread has called this transaction
   */
  public final void checkUnspoilt() {
    thread.checkUnspoilt();
  }

  /** Whether the run has written nothing. */
  public abstract boolean isReadOnly();

  /** Whether the body may have learned anything of the snapshot, if only its timestamp. */
  public abstract boolean hasRead();

  /** Whether the body wants to be told the commit. */
  public final boolean hasListener() {
    return !listeners.isEmpty();
  }

  @Override
  public final int listenerCount() {
    return listeners.size();
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public final @Nullable Throwable committed(Commit commit) {
    Throwable first = null;
    for (Consumer<Commit> listener : listeners) {
      Throwable thrown = ApplicationCode.failureOf(() -> listener.accept(commit));
      if (first == null) {
        first = thrown;
      } else if (thrown != null && thrown != first) {
        first.addSuppressed(thrown);
      }
    }
    return first;
  }
}
