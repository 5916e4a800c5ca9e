// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.ReadAhead;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The store of a remote group. Each call asks a member and waits for it. Thread-safe. */
final class RemoteStore implements StoreReader, ReadAhead {

  private static final int PAGE = 10_000;

  private final Failover members;
  private final Supplier<Deadline> ofQuestion;
  private final Supplier<Deadline> ofStep;

  private RemoteStore(Failover members, Supplier<Deadline> ofQuestion, Supplier<Deadline> ofStep) {
    this.members = members;
    this.ofQuestion = ofQuestion;
    this.ofStep = ofStep;
  }

  /** For callers without a deadline: each question has this timeout. */
  RemoteStore(Failover members, Duration timeout) {
    this(
        members,
        () -> members.scheduler().deadline(timeout),
        () -> members.scheduler().deadline(timeout));
  }

  /**
   * The same store for one call, which ends with all its questions at the deadline. A cursor lives
   * longer: each later page may take as long as the call.
   */
  RemoteStore until(Deadline deadline) {
    return new RemoteStore(members, () -> deadline, deadline::anew);
  }

  private Optional<EntryProto> version(byte[] key, long ts) {
    ReadProto.Builder read = Protos.applied(ts).setKey(Protos.bytes(key));
    return members
        .await(CallProto.Builder::setGet, read, ofQuestion.get())
        .getEntriesList()
        .stream()
        .findAny();
  }

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    return version(key, ts).map(Protos::value).orElse(null);
  }

  @Override
  public List<KeyValue> getAllAt(List<byte[]> keys, long ts) {
    return StoredEntry.plain(entriesAt(keys, ts));
  }

  @Override
  public void checkDeadline() {
    if (ofQuestion.get().hasPassed()) {
      throw new UnavailableException("cannot read: the deadline of the call has passed", null);
    }
  }

  @Override
  public boolean isRemote() {
    return true;
  }

  @Override
  public List<StoredEntry> entriesAt(List<byte[]> keys, long ts) {
    return new RemoteKeys(members, keys, ofQuestion.get()).readAt(ts);
  }

  @Override
  public Page firstPage(List<byte[]> keys, byte @Nullable [] targetPrefix, long ts) {
    return new RemoteKeys(members, keys, ofQuestion.get())
        .withTarget(targetPrefix)
        .firstPage(Protos.applied(ts));
  }

  @Override
  public @Nullable LargeReference largeAt(byte[] key, long ts) {
    return version(key, ts)
        .filter(Protos::isLarge)
        .map(large -> new LargeReference(large.getLargeLength(), large.getLargeId()))
        .orElse(null);
  }

  @Override
  public List<KeyValue> scanAt(KeyRange range, int limit, long ts) {
    return StoredEntry.plain(entriesAt(range, false, limit, ts));
  }

  @Override
  public List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts) {
    return StoredEntry.plain(entriesAt(range, true, limit, ts));
  }

  @Override
  public List<StoredEntry> entriesAt(KeyRange range, boolean reverse, int limit, long ts) {
    Deadline deadline = ofQuestion.get();
    List<StoredEntry> found = new ArrayList<>();
    ReadProto.Builder read = Protos.applied(ts).setReverse(reverse);
    Waiting.until(
        deadline,
        RemoteReads.pages(members, read, range, limit, found, deadline),
        UnavailableException::new);
    return found;
  }

  @Override
  public MvccCursor openCursor(KeyRange range, long ts, boolean reverse) {
    return new RemoteCursor(
        members,
        Protos.applied(ts).setKeys(Protos.range(range)).setReverse(reverse),
        ofQuestion.get(),
        ofStep);
  }

  @Override
  public KeyQuery.Answer queryAt(KeyQuery query, long ts, BooleanSupplier hasTime) {
    GroupReads.Queried found =
        RemoteReads.query(
            members,
            Protos.applied(ts),
            query,
            Ranges.span(query.ranges()),
            null,
            ofQuestion.get());
    return found.answer();
  }

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    ReadProto.Builder read = Protos.applied(members.reached()).setKey(Protos.bytes(key));
    return members
        .await(CallProto.Builder::setRecord, read, ofQuestion.get())
        .getEntriesList()
        .stream()
        .findAny()
        .map(Protos::value)
        .orElse(null);
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    List<KeyValue> found = new ArrayList<>();
    try (RecordCursor records = new Records(range, Math.min(limit, PAGE), ofQuestion)) {
      while (found.size() < limit && records.next()) {
        found.add(new KeyValue(records.key(), records.value()));
      }
    }
    return found;
  }

  @Override
  public RecordCursor openRecords(KeyRange range) {
    return new Records(range, PAGE, ofStep);
  }

  @Override
  public RecordPage recentRecords(KeyRange range, int limit, long maxBytes) {
    ResultProto result =
        records(range, limit, (int) Math.min(maxBytes, Integer.MAX_VALUE), ofQuestion.get());
    RecordPage.Builder page = new RecordPage.Builder(limit, maxBytes);
    for (EntryProto record : result.getEntriesList()) {
      var _ = page.add(Protos.entry(record)); // the member has applied the limits
    }
    return page.build(!result.getMore());
  }

  private ResultProto records(KeyRange range, int limit, int maxBytes, Deadline deadline) {
    ReadProto.Builder read =
        Protos.applied(members.reached())
            .setKeys(Protos.range(range))
            .setLimit(limit)
            .setMaxBytes(maxBytes);
    ResultProto result = members.await(CallProto.Builder::setRecords, read, deadline);
    var _ = members.reached(result.getTimestamp());
    return result;
  }

  /** {@inheritDoc} A member answers only once it has reached what any member has reported. */
  @Override
  public boolean hasReached(long ts) {
    return members.reached() >= ts || members.reached(lastCommitTs()) >= ts;
  }

  @Override
  public long lastCommitTs() {
    return time().getTimestamp();
  }

  @Override
  public long minRetainedTs() {
    return time().getOldest();
  }

  private ResultProto time() {
    return members.await(
        CallProto.Builder::setTime, Protos.applied(members.reached()), ofQuestion.get());
  }

  /**
   * Walks over pages of records, each as it is when it is asked for. The first page is part of the
   * call that opens the walk.
   */
  private final class Records implements RecordCursor {

    private final int pageSize;
    private final Supplier<Deadline> ofPage;
    private final Deque<KeyValue> page = new ArrayDeque<>();
    private KeyRange rest;
    private @Nullable KeyValue current;
    private boolean ended;
    private volatile boolean closed;

    Records(KeyRange range, int pageSize, Supplier<Deadline> ofPage) {
      this.rest = range;
      this.pageSize = pageSize;
      this.ofPage = ofPage;
      turn(ofQuestion.get());
    }

    private void turn(Deadline deadline) {
      ResultProto result = records(rest, pageSize, 0, deadline);
      result.getEntriesList().forEach(record -> page.add(Protos.entry(record)));
      ended = page.isEmpty() || !result.getMore();
      if (!ended) {
        rest = Ranges.after(rest, page.getLast().key(), false);
      }
    }

    @Override
    public boolean next() {
      checkOpen();
      if (page.isEmpty() && !ended) {
        turn(ofPage.get());
      }
      current = page.poll();
      return current != null;
    }

    private void checkOpen() {
      if (closed) {
        throw new IllegalStateException("the cursor is closed");
      }
    }

    private byte[] of(Function<KeyValue, byte[]> part) {
      checkOpen();
      KeyValue record = current;
      if (record == null) {
        throw new IllegalStateException("the cursor is not positioned on a record");
      }
      return part.apply(record);
    }

    @Override
    public byte[] key() {
      return of(KeyValue::key);
    }

    @Override
    public byte[] value() {
      return of(KeyValue::value);
    }

    @Override
    public void close() {
      closed = true;
    }
  }
}
