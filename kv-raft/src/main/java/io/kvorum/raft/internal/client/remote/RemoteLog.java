// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.checkpoint.CheckpointExport.Hold;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.backup.LogSource;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.ArchiveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.LoggedProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PairProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints and the log of a group of other nodes. One member answers until a call fails; all
 * members have the same committed entries, so any other member can go on. The thread of one {@link
 * LogArchiver} reads the log; any thread may copy a checkpoint or ask for the group's progress.
 */
final class RemoteLog implements LogSource {

  private static final long NO_ENTRIES = -1;

  private final Supplier<RemoteReplica> members;
  private final TimestampSource timestamps;
  private final Cancellation closing;
  private final Scheduler scheduler;
  private volatile @Nullable RemoteReplica member;

  // Confined to the thread that reads the log.
  private final Deque<LoggedProto> page = new ArrayDeque<>();
  private @Nullable Lineage known;

  /**
   * @param members finds a member that answers
   */
  RemoteLog(
      Supplier<RemoteReplica> members,
      TimestampSource timestamps,
      Cancellation closing,
      Scheduler scheduler) {
    this.members = members;
    this.timestamps = timestamps;
    this.closing = closing;
    this.scheduler = scheduler;
  }

  @Override
  public CompletableFuture<Long> newest(Deadline deadline) {
    return timestamps.newest(deadline);
  }

  private RemoteReplica member() {
    RemoteReplica now = member;
    if (now == null) {
      now = members.get();
      member = now;
    }
    return now;
  }

  private ResultProto ask(RemoteReplica asked, ArchiveProto.Builder step) {
    try {
      return asked.ask(CallProto.newBuilder().setArchive(step));
    } catch (RuntimeException e) {
      member = null;
      throw e;
    }
  }

  private ResultProto askLog(long from) {
    return ask(member(), ArchiveProto.newBuilder().setLogFrom(from));
  }

  /* A recovery or a restore begins another log, which must not continue the archived log. */
  private Lineage sameHistory(ResultProto response) {
    Lineage before = known;
    Lineage now = Lineage.decode(response.getContent().toByteArray());
    known = now;
    if (before != null && !before.histories().isEmpty() && !before.equals(now)) {
      throw new UnavailableException(
          "cannot continue the backup: the group has been recovered or restored since the"
              + " backup began",
          null);
    }
    return now;
  }

  @Override
  public Cancellation closing() {
    return closing;
  }

  @Override
  public boolean isReady() {
    return false;
  }

  @Override
  public Lineage lineage() {
    return sameHistory(askLog(NO_ENTRIES));
  }

  /* A member that is cut off from its group would answer for ever, and never get further. */
  @Override
  public Commit applied() {
    ResultProto response = askLog(NO_ENTRIES);
    if (!response.getMore()) {
      member = null;
    }
    return new Commit(response.getTimestamp(), position(response.getPosition()));
  }

  private static LogPosition position(PairProto pair) {
    return new LogPosition(pair.getFirst(), pair.getSecond());
  }

  @Override
  public boolean holds(LogPosition position) {
    LogPosition applied = applied().position();
    if (applied.term() > position.term() && applied.index() < position.index()) {
      return false; // the member is not behind: its log has forked before that entry
    }
    LogReplay.Entry entry = entry(position.index());
    return entry != null && entry.position().equals(position);
  }

  @Override
  public boolean wasSkipped(long ts) {
    ArchiveProto.Builder step = ArchiveProto.newBuilder().setLogFrom(NO_ENTRIES).setSkipped(ts);
    return ask(member(), step).getOldest() != 0;
  }

  @Override
  public LogReplay.@Nullable Entry entry(long index) {
    if (page.isEmpty() || page.element().getPosition().getSecond() != index) {
      page.clear();
      ResultProto response = askLog(index);
      var _ = sameHistory(response);
      if (response.getPosition().getSecond() < index) {
        throw new UnavailableException(
            "cannot continue the backup: the replica being backed up has not caught up with"
                + " its group yet",
            null);
      }
      page.addAll(response.getLogList());
    }
    LoggedProto next = page.poll();
    return next == null
        ? null
        : new LogReplay.Entry(
            position(next.getPosition()), next.hasCommand() ? next.getCommand() : null);
  }

  @Override
  public InputStream open(Blob blob) {
    return ask(member(), ArchiveProto.newBuilder().setBlob(Protos.bytes(blob.encode())))
        .getContent()
        .newInput();
  }

  @Override
  public CheckpointExport.Source open(Consumer<Hold> behind) {
    RemoteReplica replica = member();
    Deadline deadline = scheduler.deadline(RemoteReplica.TIMEOUT);
    long applied =
        ask(replica, ArchiveProto.newBuilder().setLogFrom(NO_ENTRIES)).getPosition().getSecond();
    while (ask(replica, ArchiveProto.newBuilder().setCheckpoint(applied)).getMore()) {
      if (deadline.hasPassed() || closing.isCancelled()) {
        throw new UnavailableException("could not take a checkpoint for the backup", null);
      }
    }
    behind.accept(
        new RemoteHold(replica, ask(replica, ArchiveProto.newBuilder().setHold(true)).getHandle()));
    ResultProto copy = ask(replica, ArchiveProto.newBuilder().setCopy(true));
    return new RemoteCopy(replica, copy.getHandle(), copy.getContent().toByteArray());
  }

  /* Its caller begins anew, and compares the history with that of its folder. */
  @Override
  public @Nullable Hold hold() {
    page.clear();
    known = null;
    RemoteReplica replica = member();
    long handle = ask(replica, ArchiveProto.newBuilder().setHold(true)).getHandle();
    return handle == 0 ? null : new RemoteHold(replica, handle);
  }

  private final class RemoteHold implements Hold {
    private final RemoteReplica replica;
    private final long handle;
    private final Runnable release;
    private volatile long reached = NO_ENTRIES;

    RemoteHold(RemoteReplica replica, long handle) {
      this.replica = replica;
      this.handle = handle;
      this.release = replica.keepOpen(handle, () -> CallProto.newBuilder().setArchive(step()));
    }

    @Override
    public void reached(long index) {
      reached = index;
      var _ = ask(replica, step());
    }

    private ArchiveProto.Builder step() {
      return ArchiveProto.newBuilder().setReached(Protos.pair(handle, reached));
    }

    @Override
    public void close() {
      release.run();
    }
  }
}
