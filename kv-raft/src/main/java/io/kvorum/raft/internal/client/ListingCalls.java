// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.txn.CurrentTransaction;
import io.kvorum.raft.internal.client.txn.StoreReads;
import io.kvorum.raft.internal.group.health.TimeObservers;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.net.protocol.ReadKind;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.observe.Call;
import io.kvorum.store.ArgumentChecks;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The reads that listings make on a {@link KvClient}, beside its public ones. */
record ListingCalls(KvClient client, Router router, TimeObservers times) implements ListingReads {

  @Override
  public long snapshotOf(KeyRange range, ReadOptions options) {
    Deadline deadline = client.check(range, options);
    StoreReads.Scan checked = StoreReads.ofRange(router.storeId(), range, false, options);
    return checked == null
        ? KvClient.await(router.findNarrow(ReadKeys.of(range), options, deadline), deadline).value()
        : checked.continuesAt(
            KvClient.await(
                    router.findNarrow(ReadKeys.of(range), checked.options(), deadline), deadline)
                .value());
  }

  @Override
  public @Nullable Body callersBody(ReadOptions options) {
    return StoreReads.callersBody(router.storeId(), options);
  }

  @Override
  public boolean isInBody() {
    return StoreReads.isInBody(router.storeId());
  }

  @Override
  public @Nullable Narrow narrowSnapshotOf(
      KeyRange scope, List<KeyRange> keys, ReadOptions options) {
    Deadline deadline = client.check(keys.get(0), options);
    if (!router.group().isLocal() || !ReadKind.of(options).isNewest() || isInBody()) {
      return null;
    }
    return router.read(
        deadline,
        routing -> {
          List<Routing.Piece> pieces = routing.pieces(scope, options);
          if (pieces.size() > 1 || !pieces.get(0).target().isLocal()) {
            return null;
          }
          NarrowTimestamp confirmed =
              KvClient.await(
                  pieces.get(0).target().confirm(scope, keys, options, deadline), deadline);
          return new NarrowSnapshot(
              confirmed,
              () -> router.find(ReadKeys.of(scope), options, deadline),
              () -> snapshotOf(scope, options),
              deadline);
        });
  }

  /**
   * @param anew finds a timestamp of the scope once some of its keys have moved
   * @param asNextStep finds one with a new timeout, after a long walk over the keys
   */
  private record NarrowSnapshot(
      NarrowTimestamp confirmed,
      Supplier<CompletableFuture<Long>> anew,
      LongSupplier asNextStep,
      Deadline deadline)
      implements Narrow {
    @Override
    public long timestamp() {
      return confirmed.value();
    }

    @Override
    public boolean covers(List<KeyRange> keys) {
      return confirmed.covers().test(new ReadKeys.Ranges(keys));
    }

    @Override
    public long widened() {
      if (deadline.remainingNanos() < deadline.timeoutNanos() / 2) {
        return asNextStep.getAsLong();
      }
      return KvClient.await(
          confirmed
              .widened()
              .get()
              .exceptionallyCompose(error ->
                  WrongShardException.isReasonOf(error)
                      ? anew.get()
                      : CompletableFuture.failedFuture(error)),
          deadline);
    }
  }

  @Override
  public List<KeyValue> getAllWithTarget(List<byte[]> keys, byte[] targetPrefix) {
    Deadline deadline = client.deadline();
    return times.time(Call.GET, () -> getAllWithTarget(keys, targetPrefix, deadline));
  }

  /* A body must note each key before it is read, so it cannot leave the guess to a member. */
  private List<KeyValue> getAllWithTarget(List<byte[]> keys, byte[] prefix, Deadline deadline) {
    if (!CurrentTransaction.isRunning(router.storeId())) {
      Optional<List<KeyValue>> found =
          router.read(
              DefaultRead.OPTIONS,
              deadline,
              routing -> new Lookups(routing, deadline).atMember(keys, prefix));
      if (found.isPresent()) {
        return found.get();
      }
    }
    List<byte[]> all =
        router.read(deadline, routing -> new Lookups(routing, deadline).withGuess(keys, prefix));
    return client.getAll(all, DefaultRead.OPTIONS, deadline);
  }

  @Override
  public List<@Nullable KeyValue> leadingEntries(List<byte[]> keys, long timestamp) {
    keys.forEach(ArgumentChecks::readKey);
    ReadOptions.At at = new ReadOptions.At(timestamp);
    Deadline deadline = client.deadline();
    StoreReads.ofKeys(router.storeId(), keys, at); // a body checks the keys of its listings
    return times.time(
        Call.GET,
        () ->
            router.read(
                deadline, routing -> new Lookups(routing, deadline).leadingEntries(keys, at)));
  }

  @Override
  public @Nullable QueryResult query(
      KeyQuery query, KeyRange scope, byte @Nullable [] stateKey, ReadOptions options) {
    Deadline deadline = client.check(scope, options);
    boolean isInBody = StoreReads.isInBody(router.storeId());
    if (isInBody && !(query instanceof KeyCount)) {
      return null; // the scans that replace it join the read set
    }
    return times.<@Nullable QueryResult>time(
        Call.SCAN,
        () ->
            router.<@Nullable QueryResult>read(
                options,
                deadline,
                routing -> {
                  List<Routing.Piece> pieces = routing.pieces(scope, options);
                  Spread spread =
                      routing instanceof OneRange
                          ? Spread.UNSHARDED
                          : pieces.size() == 1 ? Spread.ONE_GROUP : Spread.SPLIT;
                  if (pieces.size() == 1 && !isInBody) {
                    GroupReads.Queried found =
                        pieces.get(0).reads().query(query, scope, stateKey, options, deadline);
                    return new QueryResult(
                        found.answer(), found.timestamp(), found.state(), spread);
                  }
                  ReadOptions.At at =
                      new ReadOptions.At(
                          client
                              .within(deadline)
                              .internals()
                              .listingReads()
                              .snapshotOf(scope, options));
                  KeyQuery.Answer answer =
                      isInBody
                          ? countInBody(routing, (KeyCount) query, at, deadline)
                          : inFirstGroup(routing, query, at, deadline);
                  if (answer == null) {
                    return null;
                  }
                  List<KeyValue> state =
                      stateKey == null ? List.of() : client.getAll(List.of(stateKey), at, deadline);
                  return new QueryResult(
                      answer,
                      at.timestamp(),
                      state.isEmpty() ? null : state.get(0).value(),
                      spread);
                }));
  }

  /* The commit checks the passed keys, in ranges that the state machine can walk. */
  private KeyQuery.@Nullable Answer countInBody(
      Routing routing, KeyCount query, ReadOptions.At at, Deadline deadline) {
    KeyQuery.Answer answer =
        inFirstGroup(routing, query.atMost(InterpreterLimits.RANGE_KEYS), at, deadline);
    for (int i = 0; answer != null && i < answer.counts().length; i++) {
      StoreReads.Scan checked =
          StoreReads.ofRange(router.storeId(), query.passed(i, answer), query.reverse(), at);
      if (checked != null) {
        checked.counted((int) answer.counts()[i]);
      }
    }
    return answer;
  }

  /* A count takes one group in each step. The other queries need all their keys in one group. */
  private static KeyQuery.@Nullable Answer inFirstGroup(
      Routing routing, KeyQuery query, ReadOptions.At at, Deadline deadline) {
    List<Routing.Piece> pieces = routing.pieces(Ranges.span(query.ranges()), at);
    Routing.Piece first = pieces.get(query.reverse() ? pieces.size() - 1 : 0);
    Function<KeyQuery, KeyQuery.Answer> ask =
        part -> first.reads().query(part, first.keys(), null, at, deadline).answer();
    if (query instanceof KeyCount count) {
      return count.stepTo(Ranges.farBound(first.keys(), query.reverse()), ask::apply);
    }
    return pieces.size() == 1 ? ask.apply(query) : null;
  }
}
