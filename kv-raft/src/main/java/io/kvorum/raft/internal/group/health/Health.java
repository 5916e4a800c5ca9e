// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.group.disk.DiskHealth;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.observe.HealthAnswer;
import java.util.Optional;
import java.util.function.Supplier;

/** Whether a replica may go on, and whether it can serve. Thread-safe. */
public final class Health {

  private final RaftGroup server;
  private final CaughtUp caughtUp;
  private final DiskReserve reserve;
  private final DiskHealth fitness;
  private final ProgressCheck progress;
  private final Lifecycle lifecycle;
  private final Supplier<Optional<FurtherGroups>> further;
  private final Supplier<Optional<String>> unready;

  /**
   * @param further returns the other groups of the node, if this replica reports for them
   * @param unready returns a reason of the node against being ready
   */
  public Health(
      RaftGroup server,
      CaughtUp caughtUp,
      DiskReserve reserve,
      DiskHealth fitness,
      ProgressCheck progress,
      Lifecycle lifecycle,
      Supplier<Optional<FurtherGroups>> further,
      Supplier<Optional<String>> unready) {
    this.unready = unready;
    this.further = further;
    this.server = server;
    this.caughtUp = caughtUp;
    this.reserve = reserve;
    this.fitness = fitness;
    this.progress = progress;
    this.lifecycle = lifecycle;
  }

  /** Whether this replica may go on as it is; if not, only another start can help. */
  public HealthAnswer live() {
    return lifecycle
        .failure()
        .map(
            why ->
                HealthAnswer.no(
                    "the replica has stopped for good: "
                        + (why instanceof Error ? why : why.getMessage())))
        .orElseGet(
            () ->
                lifecycle.isClosing()
                    ? HealthAnswer.no("the replica is closed")
                    : HealthAnswer.yes("the replica runs"));
  }

  /** Whether calls should be sent to this replica now. */
  public HealthAnswer ready() {
    reserve.poll();
    return ended()
        .or(unready)
        .or(fitness::unready)
        .or(caughtUp::behind)
        .or(progress::unready)
        .or(this::groupsBehind)
        .map(HealthAnswer::no)
        .orElseGet(() -> HealthAnswer.yes(role() + lowSpace() + caughtUp.losses()));
  }

  /** The status that this replica reports to the others. Never blocks. */
  public PeerAnswer.NodeStatus nodeStatus() {
    NodeStatusProto.Builder status = NodeStatusProto.newBuilder();
    further.get().ifPresent(groups -> groups.describe(status));
    groupsBehind().ifPresent(status::setGroupsBehind);
    ended().or(caughtUp::behind).ifPresent(status::setBehind);
    fitness.unfit().ifPresent(status::setUnfit);
    status.setRunsMillis(caughtUp.runsMillis());
    return new PeerAnswer.NodeStatus(status.setDiskWaitMillis(fitness.waitMillis()).build());
  }

  /** Why the replica makes no progress; empty if it does. */
  public Optional<String> stalled() {
    return progress.unready();
  }

  /** Whether its disk, or a stall, keeps this replica from leading. */
  public boolean isUnfit() {
    return fitness.unfit().isPresent();
  }

  private Optional<String> ended() {
    HealthAnswer live = live();
    return live.isYes() ? Optional.empty() : Optional.of(live.reason());
  }

  private Optional<String> groupsBehind() {
    return further.get().flatMap(FurtherGroups::behind);
  }

  private String lowSpace() {
    return fitness.lowSpace().map(why -> "; " + why).orElse("");
  }

  private String role() {
    return server.isElected()
        ? "the replica leads"
        : "the replica follows " + server.leader().orElse("the leader");
  }
}
