// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one group: find the timestamp, then read the store. A blocking read does that in the
 * caller's thread. Futures complete on threads that must not be held up.
 *
 * <p>Time is made by the log: expiries are judged at the read timestamp, not by this host's clock.
 */
public class GroupReads {

  private final Function<Deadline, StoreReader> store;
  private final LargeReads large;
  private final TimestampSource timestamps;
  private final Executor readers;
  private final Lifecycle lifecycle;

  /**
   * Creates the reads of a store.
   *
   * @param store the reader for a call with a deadline; requests to other nodes end by then
   * @param readers read the store for the asynchronous calls
   */
  public GroupReads(
      Function<Deadline, StoreReader> store,
      LargeReads large,
      TimestampSource timestamps,
      Executor readers,
      Lifecycle lifecycle) {
    this.store = store;
    this.large = large;
    this.timestamps = timestamps;
    this.readers = readers;
    this.lifecycle = lifecycle;
  }

  /** The entries that a scan asks for. */
  public record Scan(KeyRange range, boolean reverse, int limit) {}

  /** One step of a query, its timestamp, and the value of its state key. */
  public record Queried(KeyQuery.Answer answer, long timestamp, byte @Nullable [] state) {}

  /** The same store, read at timestamps that are found in another way. */
  public final GroupReads with(TimestampSource other) {
    return new GroupReads(store, large, other, readers, lifecycle);
  }

  public final TimestampSource timestamps() {
    return timestamps;
  }

  public byte @Nullable [] get(byte[] key, ReadOptions options, Deadline deadline) {
    return store.apply(deadline).getAt(key, awaitNarrow(ReadKeys.of(key), options, deadline));
  }

  /**
   * A cached value is read by the thread that finds the timestamp; only a read that may wait for
   * the disk goes to a reader. The key must not change afterwards.
   */
  public CompletableFuture<byte @Nullable []> getAsync(
      byte[] key, ReadOptions options, Deadline deadline) {
    return findNarrow(ReadKeys.of(key), options, deadline)
        .thenCompose(ts ->
            CachedReader.read(store.apply(deadline), readers, now -> now.getAt(key, ts.value())));
  }

  /**
   * The entries of those keys that have a value, from one state, in the order of the keys given.
   */
  public List<KeyValue> getAll(List<byte[]> keys, ReadOptions options, Deadline deadline) {
    lifecycle.check();
    return store
        .apply(deadline)
        .getAllAt(keys, awaitNarrow(new ReadKeys.Points(keys), options, deadline));
  }

  public final @Nullable LargeValue openStream(byte[] key, ReadOptions options, Deadline deadline) {
    return large
        .in(store.apply(deadline))
        .open(key, awaitNarrow(ReadKeys.of(key), options, deadline));
  }

  public List<KeyValue> scan(Scan scan, ReadOptions options, Deadline deadline) {
    return scanAt(scan, awaitNarrow(ReadKeys.of(scan.range()), options, deadline), deadline);
  }

  public CompletableFuture<List<KeyValue>> scanAsync(
      Scan scan, ReadOptions options, Deadline deadline) {
    Executor scanners = store.apply(deadline).prefetching().readers(readers);
    return findNarrow(ReadKeys.of(scan.range()), options, deadline)
        .thenApplyAsync(ts -> scanAt(scan, ts.value(), deadline), scanners);
  }

  public MvccCursor openCursor(
      KeyRange range, boolean reverse, ReadOptions options, Deadline deadline) {
    return store
        .apply(deadline)
        .openCursor(range, await(find(range, options, deadline), deadline), reverse);
  }

  /** See {@link ListingReads#query}. The group must hold the scope. */
  public Queried query(
      KeyQuery query,
      KeyRange scope,
      byte @Nullable [] stateKey,
      ReadOptions options,
      Deadline deadline) {
    long ts = awaitNarrow(ReadKeys.of(scope), options, deadline);
    StoreReader now = store.apply(deadline);
    byte[] state = stateKey == null ? null : now.getAt(stateKey, ts);
    KeyQuery.Answer answer =
        now.queryAt(query, ts, deadline.ticker().lasting(KeyQuery.STEP_MILLIS));
    return new Queried(answer, ts, state);
  }

  private List<KeyValue> scanAt(Scan scan, long ts, Deadline deadline) {
    StoreReader now = store.apply(deadline);
    return scan.reverse()
        ? now.reverseScanAt(scan.range(), scan.limit(), ts)
        : now.scanAt(scan.range(), scan.limit(), ts);
  }

  /** See {@link TimestampSource#findNarrow}. */
  public final CompletableFuture<NarrowTimestamp> findNarrow(
      ReadKeys keys, ReadOptions options, Deadline deadline) {
    lifecycle.check();
    return timestamps.findNarrow(keys, options, deadline);
  }

  private long awaitNarrow(ReadKeys keys, ReadOptions options, Deadline deadline) {
    return await(findNarrow(keys, options, deadline), deadline).value();
  }

  private CompletableFuture<Long> find(KeyRange range, ReadOptions options, Deadline deadline) {
    lifecycle.check();
    return timestamps.find(ReadKeys.of(range), options, deadline);
  }

  private static <T> T await(CompletableFuture<T> timestamp, Deadline deadline) {
    return Waiting.until(deadline, timestamp, UnavailableException::new);
  }
}
