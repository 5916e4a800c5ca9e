// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.raft.internal.node.DataDirectory;
import io.kvorum.raft.internal.node.GroupSeat;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.ratis.LogClosing;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.store.rocks.db.BlockCache;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a group down, and with the first one the node: end the other groups, end the sessions of
 * its writes, hand leadership over, settle who waits, then connections and the Raft server (which
 * closes the state machine), and only then the stores under it, and last the lock of the directory.
 */
final class NodeShutdown {

  private static final Logger LOG = LoggerFactory.getLogger(NodeShutdown.class);
  private static final long SERVER_SECONDS = 60;
  private static final long CALLBACK_SECONDS = 10;

  private final Host host;
  private final GroupSeat seat;
  private final @Nullable KvGroups groups;
  private final Replica group;
  private final ServerStop stop;

  NodeShutdown(
      Host host, GroupSeat seat, @Nullable KvGroups groups, Replica group, ServerStop stop) {
    this.host = host;
    this.seat = seat;
    this.groups = groups;
    this.group = group;
    this.stop = stop;
  }

  /** Runs once, in a thread that nobody interrupts; the caller sees to that. */
  void run() {
    if (groups != null) {
      groups.close(); // first: their last moment needs the commits of this group
    }
    group.backups().close(); // while there is a log to read
    group.leave();
    host.scheduler().beginStop();
    group.settle();
    if (groups != null) {
      host.keeper().close();
    }
    seat.links().close(); // first: the next one may wait for an answer
    group.endThreads();
    LogClosing.hasten(seat.server(), host.scheduler());
    CompletableFuture<?> end = stop.begin();
    boolean hasEnded = Waiting.untilDone(end, SERVER_SECONDS);
    finishCallbacks();
    host.scheduler().close();
    if (!hasEnded || end.isCompletedExceptionally()) {
      // A store closed under a running apply thread would take the process down.
      throw new KvException(
          "replica "
              + host.id()
              + (hasEnded
                  ? " could not be stopped"
                  : " did not stop within " + SERVER_SECONDS + " s")
              + "; its stores stay open and its directory locked until the process ends",
          hasEnded ? end.<@Nullable Throwable>handle((nothing, error) -> error).join() : null);
    }
    closePort();
    if (groups != null) {
      host.blobs().close(); // nobody sends any more
    }
    // Each is closed whatever becomes of the others: the last flush of a store may fail.
    try (DataDirectory directory = host.directory();
        BlockCache cache = groups == null ? null : host.cache();
        MvccStore privateStore = groups == null ? null : host.privateStore();
        MvccStore store = group.state().store()) {
      LOG.debug(
          "{}: closing {}, {}, {}, {}", host.id(), store, privateStore, cache, directory.root());
    }
  }

  /* It is still open when the first group has failed beside others. */
  private void closePort() {
    if (groups != null) {
      try {
        seat.port().close();
      } catch (IOException e) {
        LOG.warn("{}: closing the port", host.id(), e);
      }
    }
  }

  /** What they read is still open; bounded, and the stores wait for a read that takes longer. */
  private void finishCallbacks() {
    try {
      if (groups != null && !host.threads().end(CALLBACK_SECONDS)) {
        LOG.warn(
            "{}: callbacks of asynchronous calls still ran {} s after closing",
            host.id(),
            CALLBACK_SECONDS);
      }
      if (!group.watches().awaitEnd(TimeUnit.SECONDS.toMillis(CALLBACK_SECONDS))) {
        LOG.warn(
            "{}: a subscriber still held its watch {} s after closing",
            host.id(),
            CALLBACK_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
