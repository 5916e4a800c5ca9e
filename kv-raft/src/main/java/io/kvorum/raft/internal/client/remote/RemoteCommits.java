// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.raft.internal.group.watch.CommitReader;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EventProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.RangeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Walks over the commits of a remote group, whose members build the events and send them in pages.
 */
final class RemoteCommits implements CommitReader {

  private static final int MAX_EVENTS = 4_096;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Failover members;
  private final RangeProto range;
  private final long startTs;
  private final Deque<EventProto> page = new ArrayDeque<>();
  private long position;
  private long end; // everything up to here is in the page, or was
  private boolean more = true;
  private int taken = 1; // a subscriber that keeps up gets longer and longer pages

  /** See {@link io.kvorum.raft.internal.group.watch.CommitSource#open}. */
  RemoteCommits(Failover members, KeyRange range, long afterTs, long startTs) {
    this.members = members;
    this.range = Protos.range(range);
    this.startTs = startTs;
    this.position = afterTs;
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public @Nullable CommitEvent next(long wanted) {
    if (page.isEmpty()) {
      read((int) Math.min(Math.max(wanted, 4L * taken), MAX_EVENTS));
    }
    EventProto event = page.poll();
    position = Math.max(position, event == null || page.isEmpty() ? end : event.getCommitTs());
    return event == null ? null : Protos.event(event);
  }

  private void read(int limit) {
    ReadProto.Builder read =
        Protos.applied(members.reached())
            .setKeys(range)
            .setAfterTs(position)
            .setStartTs(startTs)
            .setLimit(limit);
    ResultProto result =
        members.await(CallProto.Builder::setEvents, read, members.scheduler().deadline(TIMEOUT));
    page.addAll(result.getEventsList());
    taken = Math.max(1, page.size());
    end = result.getTimestamp();
    more = result.getMore();
    if (end > position) { // a start in the future is no timestamp of the group
      var _ = members.reached(end);
    }
  }

  @Override
  public boolean isAtEnd() {
    return page.isEmpty() && !more;
  }

  @Override
  public void release() {
    page.clear();
    more = true;
    taken = 1;
  }
}
