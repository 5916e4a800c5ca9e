// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.fsm.KvStateMachine;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.RaftPort;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stops the Raft server of a group, and with it the port, unless other groups use the port. A
 * failure and the owner may both ask for the stop, and Ratis itself stops a server whose log has
 * failed. Ratis tells the second caller at once that the server is closed, while the first caller
 * is still closing it; so this class waits for the end.
 */
final class ServerStop {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final GroupHandle handle;
  private final KvStateMachine machine;
  private final Scheduler scheduler;

  private final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();
  private boolean hasBegun; // guarded by this

  ServerStop(GroupHandle handle, KvStateMachine machine, Scheduler scheduler) {
    this.handle = handle;
    this.machine = machine;
    this.scheduler = scheduler;
  }

  /**
   * Begins the stop, unless it has begun. The future completes when nothing uses the stores any
   * more, and fails when that is not certain.
   */
  synchronized CompletableFuture<@Nullable Void> begin() {
    if (!hasBegun) {
      scheduler.start("kvorum-" + handle.server().self() + "-stop", this::stop);
      hasBegun = true; // only now: the thread may fail to start
    }
    return end;
  }

  private void stop() {
    try {
      RaftPort port = handle.port();
      if (port.isShared()) {
        port.remove(handle.server().group());
      } else {
        port.close();
      }
      while (!handle.server().hasStopped()) {
        scheduler.park(POLL_NANOS);
      }
      machine.close();
      end.complete(null);
    } catch (IOException | RuntimeException | Error e) {
      end.completeExceptionally(e);
    }
  }
}
