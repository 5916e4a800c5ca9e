// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.LargeReads;
import io.kvorum.raft.internal.client.group.ReadAhead;
import io.kvorum.raft.internal.client.group.RemoteLookups;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.protocol.QueryProtos;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The reads of a remote group. The member finds the timestamp and reads in the same round trip. */
final class RemoteReads extends GroupReads implements RemoteLookups {

  private final Failover members;
  private final RemoteTimestamps timestamps;
  private final boolean marksLeased;

  RemoteReads(
      RemoteStore store,
      LargeReads large,
      RemoteTimestamps timestamps,
      ClientContext context,
      Lifecycle lifecycle) {
    super(store::until, large, timestamps, context.threads().readers(), lifecycle);
    this.members = timestamps.members();
    this.timestamps = timestamps;
    this.marksLeased = context.marksLeased();
  }

  @Override
  public byte @Nullable [] get(byte[] key, ReadOptions options, Deadline deadline) {
    return value(Waiting.until(deadline, ask(key, options, deadline), UnavailableException::new));
  }

  @Override
  public CompletableFuture<byte @Nullable []> getAsync(
      byte[] key, ReadOptions options, Deadline deadline) {
    return ask(key, options, deadline).thenApply(this::value);
  }

  @Override
  public List<KeyValue> getAll(List<byte[]> keys, ReadOptions options, Deadline deadline) {
    return StoredEntry.plain(new RemoteKeys(members, keys, deadline).read(timestamps, options));
  }

  @Override
  public List<KeyValue> getAllWithTarget(
      List<byte[]> keys, byte[] targetPrefix, ReadOptions options, Deadline deadline) {
    return StoredEntry.plain(
        new RemoteKeys(members, keys, deadline).withTarget(targetPrefix).read(timestamps, options));
  }

  @Override
  public ReadAhead.Page firstPage(List<byte[]> keys, ReadOptions.At at, Deadline deadline) {
    return new RemoteKeys(members, keys, deadline).firstPage(timestamps.read(at, deadline));
  }

  private CompletableFuture<Failover.Answered> ask(
      byte[] key, ReadOptions options, Deadline deadline) {
    return members.read(
        CallProto.Builder::setGet,
        timestamps.read(options, deadline).setKey(Protos.bytes(key)),
        deadline);
  }

  private byte @Nullable [] value(Failover.Answered answered) {
    ResultProto result = answered.result();
    var _ = members.reached(result.getTimestamp());
    return result.getEntriesCount() == 0 ? null : Protos.value(result.getEntries(0));
  }

  @Override
  public List<KeyValue> scan(Scan scan, ReadOptions options, Deadline deadline) {
    return Waiting.until(deadline, scanAsync(scan, options, deadline), UnavailableException::new);
  }

  @Override
  public CompletableFuture<List<KeyValue>> scanAsync(
      Scan scan, ReadOptions options, Deadline deadline) {
    List<StoredEntry> found = new ArrayList<>();
    return pages(
            members,
            timestamps.read(options, deadline).setReverse(scan.reverse()).setKeysOnly(true),
            scan.range(),
            scan.limit(),
            found,
            deadline)
        .thenApply(ts -> StoredEntry.plain(found));
  }

  /**
   * Reads page after page into a list, all at the timestamp of the first page, and returns that
   * timestamp.
   */
  static CompletableFuture<Long> pages(
      Failover members,
      ReadProto.Builder read,
      KeyRange range,
      int limit,
      List<StoredEntry> found,
      Deadline deadline) {
    read.setKeys(Protos.range(range)).setLimit(Math.max(0, limit - found.size()));
    return members
        .read(CallProto.Builder::setScan, read, deadline)
        .thenCompose(answered -> {
          ResultProto page = answered.result();
          long ts = members.reached(page.getTimestamp());
          page.getEntriesList().forEach(entry -> found.add(Protos.stored(entry)));
          if (!page.getMore() || found.size() >= limit) {
            return CompletableFuture.completedFuture(ts);
          }
          boolean reverse = read.getReverse();
          KeyRange rest = Ranges.after(range, found.get(found.size() - 1).entry().key(), reverse);
          return pages(
              members, Protos.applied(ts).setReverse(reverse), rest, limit, found, deadline);
        });
  }

  @Override
  public MvccCursor openCursor(
      KeyRange range, boolean reverse, ReadOptions options, Deadline deadline) {
    ReadProto.Builder read =
        timestamps
            .read(options, deadline)
            .setKeys(Protos.range(range))
            .setReverse(reverse)
            .setMarkLeased(marksLeased);
    return new RemoteCursor(members, read, deadline, deadline::anew);
  }

  @Override
  public Queried query(
      KeyQuery query,
      KeyRange scope,
      byte @Nullable [] stateKey,
      ReadOptions options,
      Deadline deadline) {
    return query(
        members,
        timestamps.read(options, deadline).setKeysOnly(true),
        query,
        scope,
        stateKey,
        deadline);
  }

  /** Sends a query with a scan for no entries. */
  static Queried query(
      Failover members,
      ReadProto.Builder read,
      KeyQuery query,
      KeyRange scope,
      byte @Nullable [] stateKey,
      Deadline deadline) {
    read.setKeys(Protos.range(scope)).setQuery(QueryProtos.query(query));
    if (stateKey != null) {
      read.setKey(Protos.bytes(stateKey));
    }
    ResultProto result = members.await(CallProto.Builder::setScan, read, deadline);
    long ts = members.reached(result.getTimestamp());
    byte[] state = result.getEntriesCount() == 0 ? null : Protos.value(result.getEntries(0));
    return new Queried(QueryProtos.answer(result.getQueryAnswer()), ts, state);
  }
}
