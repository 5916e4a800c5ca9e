// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.health.Observation;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.Timeline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large values rest while others are served, and must not take themselves for others. */
class ReplicaEventsTest {

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final RecentUse activity = new RecentUse(scheduler);
  private final ReplicaEvents events;

  ReplicaEventsTest(@TempDir Path directory) throws IOException {
    events =
        new ReplicaEvents(
            InMemoryMvccStore.create(StoreOptions.defaults()),
            new AppliedWaiters(LogPosition.NONE, 0),
            new Lifecycle("n1", activity),
            () -> {},
            () -> {},
            new Timeline(directory, 0),
            new Observation("n1", scheduler),
            scheduler.leaderSignal());
  }

  @Test
  void aNodeIsBusyWithTheWritesOfUsersAndNotWithLargeValues() {
    propose(new Request.UploadParts(0, 0, List.of(), 1_000));
    propose(new Request.Once(1, 1, 0, new Request.AbortUpload(7)), new Request.AbortUpload(8));
    assertThat(activity.isBusy()).isFalse();
    propose(new Request.AbortUpload(9), new Request.Write(List.of(Mutation.delete(new byte[1]))));
    assertThat(activity.isBusy()).isTrue();
  }

  private void propose(Request... requests) {
    events.proposed(new Command(0, List.of(requests)));
  }
}
