// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.NarrowTimestamp;
import io.kvorum.raft.internal.group.read.Timeline;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.watch.CommitReader;
import io.kvorum.raft.internal.group.watch.CommitSource;
import io.kvorum.raft.internal.group.watch.StoredCommits;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto.KindCase;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EventProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto.Scope;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.protocol.QueryProtos;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Answers the reads of clients from the store of this replica. Thread-safe; never blocks. */
public final class ReadCalls implements AutoCloseable {

  private static final int PAGE_BYTES = 1 << 20;
  private static final int PAGE_ENTRIES = 10_000;
  private static final long MAX_WAIT_MILLIS = 3_000;
  private static final int MAX_KEYS_AT_ONCE = 32;
  private static final OpenForCallers.Limits CURSORS =
      new OpenForCallers.Limits("cursors", 64, 256);

  /** This many pages of commits outside of its range end a page of events. */
  private static final int MAX_FRUITLESS = 64;

  private final StoreReader store;
  private final Prefetching prefetching;
  private final AppliedWaiters applied;
  private final CommitSource commits;
  private final Function<Scope, TimestampSource> timestamps;
  private final Executor threads;
  private final OpenForCallers cursors;
  private final Timeline timeline;
  private final FeedCalls feeds;
  private final Scheduler scheduler;

  /**
   * Creates the handlers of one replica.
   *
   * @param timestamps throws if the replica cannot answer now
   * @param threads read the store; they must never wait for another node, or two nodes could wait
   *     for each other
   */
  public ReadCalls(
      StoredCommits commits,
      Timeline timeline,
      AppliedWaiters applied,
      Function<Scope, TimestampSource> timestamps,
      FeedCalls feeds,
      Executor threads,
      Scheduler scheduler) {
    this.feeds = feeds;
    this.store = commits.store();
    this.prefetching = store.prefetching();
    this.applied = applied;
    this.scheduler = scheduler;
    this.commits = commits;
    this.timeline = timeline;
    this.timestamps = timestamps;
    this.threads = threads;
    this.cursors = new OpenForCallers(CURSORS, threads, scheduler);
  }

  /** Adds its handlers. */
  public void register(Dispatcher dispatcher) {
    dispatcher.onCall(KindCase.TIMESTAMP, (call, caller) -> timestamp(caller, call.getTimestamp()));
    dispatcher.onCall(KindCase.GET, (call, caller) -> get(caller, call.getGet()));
    dispatcher.onCall(
        KindCase.SCAN,
        (call, caller) ->
            readLong(caller, call.getScan(), (seen, read, ts) -> scan(seen, caller, read, ts)));
    dispatcher.onCall(
        KindCase.RECORD, (call, caller) -> read(caller, call.getRecord(), null, ReadCalls::record));
    dispatcher.onCall(
        KindCase.RECORDS,
        (call, caller) -> read(caller, call.getRecords(), null, ReadCalls::records));
    dispatcher.onCall(
        KindCase.EVENTS,
        (call, caller) -> readLong(caller, call.getEvents(), (seen, read, ts) -> events(read)));
    dispatcher.onCall(
        KindCase.TIME,
        (call, caller) ->
            call.getTime().hasFeed()
                ? feeds.answer(caller, call.getTime())
                : read(
                    caller,
                    call.getTime(),
                    null,
                    (seen, read, ts) ->
                        at(applied.lastCommitTs()).setOldest(seen.minRetainedTs())));
    dispatcher.onCall(
        KindCase.KEEP,
        (call, caller) -> use(caller, call.getKeep(), pages -> ResultProto.newBuilder()));
    dispatcher.onCall(
        KindCase.NEXT,
        (call, caller) -> use(caller, call.getNext(), pages -> pages.next(PAGE_ENTRIES)));
  }

  private CompletableFuture<ResultProto> timestamp(Caller caller, ReadProto read) {
    return read.getKey().isEmpty()
        ? find(read, null).thenApply(ts -> at(ts).build())
        : read(caller, read, null, (seen, same, ts) -> record(seen, read, ts).setTimestamp(ts));
  }

  private CompletableFuture<ResultProto> use(
      Caller caller, long cursor, OpenForCallers.Use<Pages, ResultProto.Builder> use) {
    return caller.scan(
        threads, prefetching, () -> cursors.use(caller, cursor, Pages.class, use).build());
  }

  /** Closes a cursor or a feed, if the handle belongs to one. May block. */
  void close(Caller caller, long handle) {
    cursors.close(caller, handle);
    feeds.close(caller, handle);
  }

  @Override
  public void close() {
    cursors.close();
    feeds.close();
  }

  private static ResultProto.Builder at(long ts) {
    return ResultProto.newBuilder().setTimestamp(ts);
  }

  /** Reads at a timestamp. It may be broken off by a {@link CachedReader.Miss}, and run again. */
  private interface Reading {
    ResultProto.Builder from(StoreReader seen, ReadProto read, long ts);
  }

  private CompletableFuture<ResultProto> read(
      Caller caller, ReadProto read, byte @Nullable [] key, Reading reading) {
    return find(read, key)
        .thenCompose(ts -> caller.read(threads, store, inTime(read, ts, reading)));
  }

  /* A long read would hold up the network's thread, even from memory. */
  private CompletableFuture<ResultProto> readLong(Caller caller, ReadProto read, Reading reading) {
    return find(read, null)
        .thenApply(ts -> inTime(read, ts, reading))
        .thenCompose(work -> caller.scan(threads, prefetching, () -> work.apply(store)));
  }

  private Function<StoreReader, ResultProto> inTime(ReadProto read, long ts, Reading reading) {
    Deadline deadline =
        Dispatcher.deadline(Math.max(read.getTimeoutMillis(), MAX_WAIT_MILLIS), scheduler);
    return seen -> {
      if (deadline.hasPassed()) { // the client has asked another member by now
        throw new UnavailableException(
            "the read timed out: it was queued for too long behind other reads from the same client",
            null);
      }
      return reading.from(seen, read, ts).build();
    };
  }

  /* The target is chosen first, so that the timestamp is found for all keys that are read. */
  private CompletableFuture<ResultProto> getWithTarget(Caller caller, ReadProto read) {
    return caller
        .read(threads, store, seen -> get(seen, read, applied.lastCommitTs()).build())
        .handle((guess, error) -> error == null ? withTarget(read, guess) : read)
        .thenCompose(longer -> getAll(caller, longer)); // reports a failure
  }

  private static ReadProto withTarget(ReadProto read, ResultProto guess) {
    if (guess.getEntriesCount() == 0) {
      return read;
    }
    ByteString target = read.getTargetPrefix().concat(guess.getEntries(0).getValue());
    return target.size() > MvccStore.MAX_KEY_BYTES
        ? read
        : read.toBuilder().addKeyList(target).build();
  }

  private CompletableFuture<ResultProto> get(Caller caller, ReadProto read) {
    if (read.getKeyListCount() > 0 && !read.getTargetPrefix().isEmpty()) {
      return getWithTarget(caller, read);
    }
    return read.getKeyListCount() == 0
        ? read(caller, read, read.getKey().toByteArray(), ReadCalls::get)
        : getAll(caller, read);
  }

  private CompletableFuture<ResultProto> getAll(Caller caller, ReadProto read) {
    if (read.getKeyListCount() > 1 && prefetching.isCold()) { // they are looked up one by one
      prefetching.begin(() -> keyList(read), read.getSerializedSize());
    }
    return read.getKeyListCount() > MAX_KEYS_AT_ONCE
        ? readLong(caller, read, ReadCalls::entries)
        : read(caller, read, null, ReadCalls::entries);
  }

  private CompletableFuture<Long> find(ReadProto read, byte @Nullable [] key) {
    if (Protos.isApplied(read)) {
      return reach(read);
    }
    TimestampSource source = timestamps.apply(read.getScope());
    ReadOptions options = Protos.options(read);
    Deadline deadline = Dispatcher.deadline(read.getTimeoutMillis(), scheduler);
    ReadKeys keys = key == null ? keysOf(read) : ReadKeys.of(key);
    return keys instanceof ReadKeys.Points || (keys instanceof ReadKeys.Range && read.getKeysOnly())
        ? source.findNarrow(keys, options, deadline).thenApply(NarrowTimestamp::value)
        : source.find(keys, options, deadline);
  }

  private static ReadKeys keysOf(ReadProto read) {
    if (read.getKeyListCount() > 0) {
      return new ReadKeys.Points(keyList(read));
    } else if (read.getRangesCount() > 0) {
      return new ReadKeys.Ranges(read.getRangesList().stream().map(Protos::range).toList());
    }
    return read.hasKeys() ? ReadKeys.of(Protos.range(read.getKeys())) : ReadKeys.all();
  }

  private static List<byte[]> keyList(ReadProto read) {
    return read.getKeyListList().stream().map(ByteString::toByteArray).toList();
  }

  private CompletableFuture<Long> reach(ReadProto read) {
    long ts = read.getValue();
    if (applied.lastCommitTs() >= ts) {
      return CompletableFuture.completedFuture(ts);
    }
    long millis =
        read.getTimeoutMillis() <= 0
            ? MAX_WAIT_MILLIS
            : Math.min(read.getTimeoutMillis(), MAX_WAIT_MILLIS);
    return scheduler
        .completeOnTimeout(applied.awaitTimestamp(ts), 0L, millis, TimeUnit.MILLISECONDS)
        .thenApply(reached -> {
          if (reached < ts && read.getConsistency() == ReadProto.Consistency.APPLIED) {
            throw new UnavailableException(
                "the replica is behind: it has reached timestamp "
                    + applied.lastCommitTs()
                    + ", but the read needs "
                    + ts,
                null);
          }
          return ts;
        });
  }

  private static ResultProto.Builder get(StoreReader seen, ReadProto read, long ts) {
    byte[] key = read.getKey().toByteArray();
    try {
      return found(seen.getAt(key, ts)).setTimestamp(ts);
    } catch (LargeValueException e) {
      LargeReference large = Objects.requireNonNull(seen.largeAt(key, ts));
      return at(ts).addEntries(large(read.getKey(), large.length()).setLargeId(large.id()));
    }
  }

  private static ResultProto.Builder entries(StoreReader seen, ReadProto read, long ts) {
    ResultProto.Builder page = at(ts);
    int keys = 0;
    for (long bytes = 0; keys < read.getKeyListCount() && bytes < PAGE_BYTES; keys++) {
      ByteString key = read.getKeyList(keys);
      for (StoredEntry stored : seen.entriesAt(List.of(key.toByteArray()), ts)) {
        KeyValue found = stored.entry();
        EntryProto entry =
            (found.isLarge()
                    ? large(key, found.valueLength())
                    : EntryProto.newBuilder().setKey(key).setValue(Protos.bytes(found.value())))
                .setCommitTs(stored.commitTs())
                .setExpireAt(stored.expireAt())
                .build();
        bytes += entry.getSerializedSize();
        page.addEntries(entry);
      }
    }
    return page.setKeysRead(keys);
  }

  private static ResultProto.Builder record(StoreReader seen, ReadProto read, long ts) {
    return found(seen.getRecord(read.getKey().toByteArray()));
  }

  private static ResultProto.Builder found(byte @Nullable [] value) {
    ResultProto.Builder result = ResultProto.newBuilder();
    return value == null
        ? result
        : result.addEntries(EntryProto.newBuilder().setValue(Protos.bytes(value)));
  }

  private static EntryProto.Builder large(ByteString key, long length) {
    return EntryProto.newBuilder()
        .setKind(EntryProto.Kind.LARGE_VALUE)
        .setKey(key)
        .setLargeLength(length);
  }

  /* The timestamp comes last: a member that has reached it has the watermark of this page. */
  private static ResultProto.Builder records(StoreReader seen, ReadProto read, long ts) {
    KeyRange range = Protos.range(read.getKeys());
    int limit = Math.min(read.getLimit(), PAGE_ENTRIES);
    RecordPage found =
        read.getMaxBytes() > 0
            ? seen.recentRecords(range, limit, Math.min(read.getMaxBytes(), PAGE_BYTES))
            : firstRecords(seen, range, limit);
    ResultProto.Builder page = at(seen.lastCommitTs()).setMore(!found.isLast());
    for (KeyValue record : found.records()) {
      page.addEntries(
          EntryProto.newBuilder()
              .setKey(Protos.bytes(record.key()))
              .setValue(Protos.bytes(record.value())));
    }
    return page;
  }

  private static RecordPage firstRecords(StoreReader seen, KeyRange range, int limit) {
    List<KeyValue> found = new ArrayList<>();
    try (RecordCursor records = seen.openRecords(range)) {
      for (long bytes = 0; records.next(); ) {
        if (found.size() >= limit || bytes >= PAGE_BYTES) {
          return new RecordPage(found, false);
        }
        KeyValue record = new KeyValue(records.key(), records.value());
        bytes += record.key().length + record.valueLength();
        found.add(record);
      }
    }
    return new RecordPage(found, true);
  }

  /* A client can go on without a handle, unless it has asked for nothing else. */
  private ResultProto.Builder scan(StoreReader seen, Caller caller, ReadProto read, long ts) {
    KeyQuery query = QueryProtos.query(read);
    if (query != null) {
      long millis = Math.min(KeyQuery.STEP_MILLIS, read.getTimeoutMillis() / 4);
      return (read.getKey().isEmpty() ? at(ts) : get(seen, read, ts))
          .setQueryAnswer(QueryProtos.answer(seen.queryAt(query, ts, scheduler.lasting(millis))));
    }
    KeyRange range = Protos.range(read.getKeys());
    Pages pages = new Pages(seen.openCursor(range, ts, read.getReverse()));
    boolean isKept = false;
    try {
      boolean marks = read.getMarkLeased() && !read.getReverse();
      pages.leased =
          marks ? new AnnouncedKeys(seen, range, timeline::wasLeased, knowsLeases(seen, ts)) : null;
      ResultProto.Builder page =
          pages.next(Math.min(read.getLimit(), PAGE_ENTRIES)).setTimestamp(ts);
      if (read.getPin() && (read.getLimit() == 0 || page.getMore())) {
        try {
          page.setHandle(cursors.add(caller, () -> pages));
          isKept = true;
        } catch (OverloadedException e) {
          if (read.getLimit() == 0) {
            throw e;
          }
        }
      }
      return page;
    } finally {
      if (!isKept) {
        pages.close();
      }
    }
  }

  /* A restore or a recovery applies entries without a timeline. */
  private boolean knowsLeases(StoreReader seen, long ts) {
    return timeline.hasSeenAllAfter(ts)
        && Lineage.of(seen).histories().stream()
            .noneMatch(history -> history.isFork() && ts < history.parentTs());
  }

  /** A cursor that stands on the first entry of its next page. One thread at a time. */
  private static final class Pages implements AutoCloseable {

    private final MvccCursor cursor;
    @Nullable AnnouncedKeys leased;
    private boolean isBegun;
    private boolean stands;

    Pages(MvccCursor cursor) {
      this.cursor = cursor;
    }

    ResultProto.Builder next(int limit) {
      if (!isBegun) {
        isBegun = true;
        stands = cursor.next();
      }
      ResultProto.Builder page = ResultProto.newBuilder();
      for (long bytes = 0;
          stands && page.getEntriesCount() < limit && bytes < PAGE_BYTES;
          stands = cursor.next()) {
        ByteString key = Protos.bytes(cursor.key());
        EntryProto entry =
            (cursor.isLarge()
                    ? large(key, cursor.valueLength())
                    : EntryProto.newBuilder().setKey(key).setValue(Protos.bytes(cursor.value())))
                .setCommitTs(cursor.commitTs())
                .setExpireAt(leased == null ? cursor.expireAt() : leased.expireAt(cursor))
                .build();
        bytes += entry.getSerializedSize();
        page.addEntries(entry);
      }
      return page.setMore(stands);
    }

    @Override
    public void close() {
      try (var _ = leased) {
        cursor.close();
      }
    }
  }

  /* An event that would make a page too long begins the next page. */
  private ResultProto.Builder events(ReadProto read) {
    CommitReader reader =
        commits.open(
            Protos.range(read.getKeys()),
            read.getAfterTs(),
            read.getStartTs(),
            applied::lastCommitTs);
    int limit = Math.max(1, Math.min(read.getLimit(), PAGE_ENTRIES));
    ResultProto.Builder page = at(read.getAfterTs()).setMore(true);
    long bytes = 0;
    for (int fruitless = 0;
        page.getMore() && page.getEventsCount() < limit && fruitless < MAX_FRUITLESS; ) {
      CommitEvent event = reader.next(limit - page.getEventsCount());
      if (event == null) {
        page.setMore(!reader.isAtEnd());
        fruitless++;
      } else {
        EventProto proto = Protos.event(event);
        bytes += proto.getSerializedSize();
        if (bytes > PAGE_BYTES && page.getEventsCount() > 0) {
          break;
        }
        page.addEvents(proto);
      }
      page.setTimestamp(reader.position());
    }
    return page;
  }
}
