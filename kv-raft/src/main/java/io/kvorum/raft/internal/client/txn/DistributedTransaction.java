// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreReader;
import io.kvorum.api.Update;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.raft.internal.group.turns.TailView;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A transaction over several groups while its body runs: a part in each group that it touches. It
 * belongs to the thread that made it, see {@link ThreadConfinement}.
 */
public final class DistributedTransaction extends TransactionAttempt {

  /** Where a transaction reads. */
  public interface Snapshots {

    /** The store of a group. */
    StoreReader store(String group);

    /** The checks for writes to a group. */
    ArgumentChecks checks(String group);

    /**
     * The timestamp at which the transaction reads a group that it has not touched so far; may
     * wait.
     */
    long begin(String group);

    /** The pending writes that the transaction sees on top of a group's snapshot. */
    TailView pending(String group, long readTs);

    /** Whether {@link #begin} has found a linearizable timestamp of a group. */
    boolean isConfirmed(String group);

    /**
     * Whether {@link #begin} has also shown that the group held these keys, and lacked no part of a
     * decided transaction.
     */
    boolean isFinal(String group, List<KeyRange> read);

    /**
     * The timestamp at which the transaction reads all groups; 0 if it reads them at different
     * timestamps.
     */
    long ofAll();
  }

  private final Routes routes;
  private final Snapshots snapshots;
  private final Ticker ticker;

  /** The {@link StoreReads} of other threads open parts too. */
  private final SortedMap<String, OpenTransaction> parts =
      new ConcurrentSkipListMap<>(Comparator.reverseOrder());

  private Map<String, List<byte[]>> expected = Map.of();

  private boolean isMistaken;
  private boolean isReleased; // guarded by this

  public DistributedTransaction(Routes routes, Snapshots snapshots, Ticker ticker) {
    super(new ThreadConfinement());
    this.routes = routes;
    this.snapshots = snapshots;
    this.ticker = ticker;
  }

  /** The parts that have read or written something, by group, in the order in which they lock. */
  public SortedMap<String, OpenTransaction> parts() {
    return parts;
  }

  /** The snapshots that the transaction has read. */
  public Snapshots snapshots() {
    return snapshots;
  }

  /** Whether the body was told a timestamp at which it has not read: it must run again. */
  public boolean isMistaken() {
    return isMistaken;
  }

  /** Whether the body has read only one group, in a state that counts without a further check. */
  public boolean needsNoConfirmation() {
    return parts.size() == 1
        && !isMistaken
        && !hasReadAhead()
        && snapshots.isFinal(parts.firstKey(), part(parts.firstKey()).readSet());
  }

  @Override
  OpenTransaction partFor(byte[] key) {
    return part(routes.groupOf(key));
  }

  @Override
  Map<KeyRange, OpenTransaction> partsFor(KeyRange range) {
    Map<KeyRange, OpenTransaction> found = new LinkedHashMap<>();
    routes.parts(range).forEach(piece -> found.put(piece.range(), part(piece.group())));
    return found;
  }

  @Override
  public boolean hasRead() {
    return isMistaken || parts.values().stream().anyMatch(OpenTransaction::hasRead);
  }

  private synchronized OpenTransaction part(String group) {
    return parts.computeIfAbsent(group, this::openPart);
  }

  private OpenTransaction openPart(String name) {
    OpenTransaction part =
        new OpenTransaction(
            snapshots.store(name),
            snapshots.checks(name),
            snapshots.begin(name),
            thread,
            range -> routes.parts(range).stream().allMatch(piece -> piece.group().equals(name)),
            ticker);
    part.expect(expected.getOrDefault(name, List.of()));
    if (!isReleased) { // a read of another thread may come late, and nobody would release its view
      part.runOn(snapshots.pending(name, part.snapshotTs()));
    }
    return part;
  }

  private OpenTransaction partOf(byte[] key) {
    thread.check();
    return partFor(key);
  }

  @Override
  public long readTimestamp() {
    isMistaken |= snapshots.ofAll() == 0;
    return snapshots.ofAll();
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    ArgumentChecks.readKey(key);
    return partOf(key).get(key);
  }

  @Override
  public List<KeyValue> getAll(Collection<byte[]> keys) {
    thread.check();
    Preconditions.notNull(keys, "keys");
    keys.forEach(ArgumentChecks::readKey);

    List<KeyValue> found = new ArrayList<>();
    byGroup(keys).forEach((group, own) -> found.addAll(part(group).getAll(own)));
    return KeyOrder.of(keys, found);
  }

  @Override
  public void prefetch(Supplier<List<byte[]>> keys, List<byte[]> optional) {
    thread.check();
    byGroup(keys.get())
        .forEach((group, own) -> {
          if (snapshots.store(group).isRemote()) {
            part(group).prefetch(() -> own, byGroup(optional).getOrDefault(group, List.of()));
          } else if (own.size() > 1) {
            snapshots.store(group).prefetching().begin(own);
          }
        });
  }

  @Override
  public void prefetchWithTarget(byte[] key, byte[] targetPrefix, List<byte[]> optional) {
    if (needsRequest(key)) {
      List<byte[]> own = byGroup(optional).getOrDefault(routes.groupOf(key), List.of());
      partFor(key).prefetchWithTarget(key, targetPrefix, own);
    }
  }

  @Override
  public boolean needsRequest(byte[] key) {
    thread.check();
    String group = routes.groupOf(key);
    OpenTransaction part = parts.get(group);
    return part == null ? snapshots.store(group).isRemote() : part.needsRequest(key);
  }

  private Map<String, List<byte[]>> byGroup(Collection<byte[]> keys) {
    return keys.stream()
        .collect(Collectors.groupingBy(routes::groupOf, TreeMap::new, Collectors.toList()));
  }

  @Override
  void expect(List<byte[]> keys) {
    expected = byGroup(keys);
  }

  @Override
  List<byte[]> keysForNextRun() {
    return parts.values().stream().flatMap(part -> part.keysForNextRun().stream()).toList();
  }

  @Override
  synchronized void release() {
    isReleased = true;
    parts.values().forEach(OpenTransaction::release);
  }

  @Override
  List<KeyValue> scan(KeyRange range, int limit, boolean reverse) {
    thread.check();
    ArgumentChecks.range(range);
    List<KeyValue> found = new ArrayList<>();
    List<Routes.Part> pieces = new ArrayList<>(routes.parts(range));
    if (reverse) {
      Collections.reverse(pieces);
    }
    for (Routes.Part part : pieces) {
      if (found.size() >= limit) {
        break;
      }
      found.addAll(part(part.group()).scan(part.range(), limit - found.size(), reverse));
    }
    return found;
  }

  @Override
  public KeyQuery.@Nullable Answer count(KeyCount query) {
    thread.check();
    List<Routes.Part> pieces = routes.parts(Ranges.span(query.ranges()));
    Routes.Part first = pieces.get(query.reverse() ? pieces.size() - 1 : 0);
    return query.stepTo(
        Ranges.farBound(first.range(), query.reverse()), part(first.group())::count);
  }

  @Override
  public boolean isOfShardedStore() {
    return true;
  }

  @Override
  public void put(byte[] key, byte[] value, long expireAt) {
    ArgumentChecks.writeKey(key);
    partOf(key).put(key, value, expireAt);
  }

  @Override
  public void put(byte[] key, byte[] value, Duration timeToLive) {
    ArgumentChecks.writeKey(key);
    partOf(key).put(key, value, timeToLive);
  }

  @Override
  public boolean copy(byte[] from, byte[] to) {
    ArgumentChecks.readKey(from);
    ArgumentChecks.writeKey(to);
    OpenTransaction source = partOf(from);
    if (source == partOf(to)) {
      return source.copy(from, to);
    }
    try {
      return super.copy(from, to);
    } catch (LargeValueException e) {
      throw new InvalidArgumentException(
          "cannot copy the value: a large value is copied only within one group, but the"
              + " two keys belong to the groups "
              + routes.groupOf(from)
              + " and "
              + routes.groupOf(to));
    }
  }

  @Override
  public long expireAt(byte[] key) {
    ArgumentChecks.readKey(key);
    return partOf(key).expireAt(key);
  }

  @Override
  public boolean update(Update update) {
    Preconditions.notNull(update, "update");
    return partOf(update.key()).update(update);
  }

  @Override
  public Supplier<Mutation> defer(List<Update> updates) {
    return partOf(updates.get(0).key()).defer(updates);
  }

  @Override
  public void delete(byte[] key) {
    ArgumentChecks.writeKey(key);
    partOf(key).delete(key);
  }

  @Override
  public boolean isReadOnly() {
    return parts.values().stream().allMatch(OpenTransaction::isReadOnly);
  }
}
