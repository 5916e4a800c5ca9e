// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.range.FetchingCursor;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Walks over a range of a remote group, page by page. The member that gave the first page keeps the
 * state pinned. If that fails, any member goes on at the same timestamp, within the retention. Any
 * thread may close the cursor, so a close touches only the volatile fields.
 */
final class RemoteCursor implements MvccCursor, FetchingCursor {

  private static final int FIRST_PAGE = 256;
  private static final int FULL_PAGE = 10_000;
  private static final Duration CLOSE = Duration.ofSeconds(5);

  /** A member drops a pin that was not renewed for three times this interval. */
  private static final Duration KEEP = Duration.ofSeconds(20);

  private final Failover members;
  private final Supplier<Deadline> ofStep;
  private final ReadProto read;
  private final Deque<EntryProto> page = new ArrayDeque<>();
  private KeyRange rest;
  private long ts;
  private volatile boolean more;
  private volatile Failover.@Nullable Answered pin;
  private @Nullable EntryProto current;
  private volatile boolean closed;

  /**
   * Reads the first page.
   *
   * @param read how the timestamp is found, and the keys to read
   * @param first the deadline of that page
   * @param ofStep gives the deadline of each later page
   */
  RemoteCursor(
      Failover members, ReadProto.Builder read, Deadline first, Supplier<Deadline> ofStep) {
    this.members = members;
    this.ofStep = ofStep;
    this.read = read.setPin(true).setLimit(FIRST_PAGE).build();
    this.rest = Protos.range(read.getKeys());
    scan(read, first);
    if (more) {
      keepLater(members.scheduler(), new WeakReference<>(this));
    }
  }

  /* A cursor that was forgotten without a close must lose its pin. */
  private static void keepLater(Scheduler scheduler, WeakReference<RemoteCursor> weak) {
    scheduler.later(
        KEEP.toNanos(),
        () -> {
          RemoteCursor cursor = weak.get();
          if (cursor != null && cursor.more && !cursor.closed) {
            keepLater(scheduler, weak);
            cursor.keep();
          }
        });
  }

  /* If the renewal of the pin fails, the next page finds out. */
  private void keep() {
    Failover.Answered pinned = pin;
    if (pinned != null) {
      var _ =
          members.askOne(
              pinned.member(),
              CallProto.newBuilder().setKeep(pinned.result().getHandle()),
              members.scheduler().deadline(KEEP));
    }
  }

  private void scan(ReadProto.Builder next, Deadline deadline) {
    CompletableFuture<Failover.Answered> asked =
        members.read(CallProto.Builder::setScan, next, deadline);
    Failover.Answered answered;
    try {
      answered = Waiting.until(deadline, asked, UnavailableException::new);
    } catch (UnavailableException e) {
      var _ = asked.thenAccept(this::release); // a member allows a client only a few pins
      throw e;
    }
    ts = members.reached(answered.result().getTimestamp());
    pin = answered.result().getHandle() == 0 ? null : answered;
    take(answered.result());
  }

  private void take(ResultProto result) {
    page.addAll(result.getEntriesList());
    more = result.getMore();
    if (!page.isEmpty()) {
      rest = Ranges.after(rest, page.getLast().getKey().toByteArray(), read.getReverse());
    }
    if (!more || closed) {
      unpin();
    }
  }

  private void turn(Deadline deadline) {
    Failover.Answered pinned = pin;
    if (pinned != null) {
      try {
        CallProto.Builder next = CallProto.newBuilder().setNext(pinned.result().getHandle());
        take(
            Waiting.until(
                deadline,
                members.askOne(pinned.member(), next, deadline),
                UnavailableException::new));
        return;
      } catch (KvException | InvalidArgumentException e) {
        unpin(); // a page may be lost with its answer
      }
    }
    checkOpen();
    scan(
        Protos.applied(ts)
            .setKeys(Protos.range(rest))
            .setReverse(read.getReverse())
            .setMarkLeased(read.getMarkLeased())
            .setLimit(FULL_PAGE)
            .setPin(true),
        deadline);
  }

  private void unpin() {
    Failover.Answered pinned = pin;
    if (pinned != null) {
      pin = null;
      release(pinned);
    }
  }

  /* The member closes the pin by itself if this message is lost. */
  private void release(Failover.Answered pinned) {
    if (pinned.result().getHandle() != 0) {
      var _ =
          members.askOne(
              pinned.member(),
              CallProto.newBuilder().setClose(pinned.result().getHandle()),
              members.scheduler().deadline(CLOSE));
    }
  }

  @Override
  public boolean next() {
    StackReserve.checkStep();
    checkOpen();
    while (page.isEmpty() && more) {
      turn(ofStep.get());
    }
    current = page.poll();
    return current != null;
  }

  @Override
  public boolean hasFetchedMore() {
    return !page.isEmpty();
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
  }

  private EntryProto now() {
    checkOpen();
    EntryProto entry = current;
    if (entry == null) {
      throw new IllegalStateException("the cursor is not positioned on a key");
    }
    return entry;
  }

  @Override
  public long readTimestamp() {
    return ts;
  }

  @Override
  public byte[] key() {
    return now().getKey().toByteArray();
  }

  @Override
  public byte[] value() {
    return Protos.value(now());
  }

  @Override
  public boolean isLarge() {
    return Protos.isLarge(now());
  }

  @Override
  public long valueLength() {
    return isLarge() ? now().getLargeLength() : now().getValue().size();
  }

  @Override
  public KeyValue entry() {
    return Protos.entry(now());
  }

  @Override
  public long commitTs() {
    return now().getCommitTs();
  }

  @Override
  public long expireAt() {
    return now().getExpireAt();
  }

  @Override
  public void close() {
    StackReserve.checkStep();
    closed = true;
    unpin();
  }
}
