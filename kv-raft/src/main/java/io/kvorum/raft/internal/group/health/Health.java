// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.group.disk.DiskHealth;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.observe.HealthAnswer;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Whether a replica may go on, and whether it can serve. Thread-safe.
 *
 * <p>No method waits: none touches the disk, the log or the network, or takes a lock that is held
 * during such work. Timers gather the facts.
 */
public final class Health {

  private final RaftGroup server;
  private final PeerLinks links;
  private final CaughtUp caughtUp;

  private final DiskHealth fitness;
  private final ProgressCheck progress;
  private final Supplier<Optional<String>> brokenLink;
  private final Lifecycle lifecycle;
  private final Supplier<Optional<AdditionalGroups>> additional;
  private final Supplier<Optional<String>> unready;

  /**
   * @param brokenLink describes the leader, if this replica cannot call it
   * @param additional returns the other groups of the node, if this replica reports for them
   * @param unready returns a reason of the node against being ready
   */
  public Health(
      RaftGroup server,
      PeerLinks links,
      CaughtUp caughtUp,
      DiskHealth fitness,
      ProgressCheck progress,
      Supplier<Optional<String>> brokenLink,
      Lifecycle lifecycle,
      Supplier<Optional<AdditionalGroups>> additional,
      Supplier<Optional<String>> unready) {
    this.unready = unready;
    this.additional = additional;
    this.server = server;
    this.links = links;
    this.caughtUp = caughtUp;
    this.brokenLink = brokenLink;
    this.fitness = fitness;
    this.progress = progress;
    this.lifecycle = lifecycle;
  }

  /** Whether this replica may go on as it is; if not, only another start can help. */
  public HealthAnswer live() {
    return lifecycle
        .failure()
        .map(why ->
            HealthAnswer.no(
                "the replica has stopped for good: "
                    + (why instanceof Error ? why : why.getMessage())))
        .orElseGet(() ->
            lifecycle.isClosing()
                ? HealthAnswer.no("the replica is closed")
                : HealthAnswer.yes("the replica runs"));
  }

  /** Whether calls should be sent to this replica now. */
  public HealthAnswer ready() {
    return obstacle()
        .or(this::groupsBehind)
        .map(HealthAnswer::no)
        .orElseGet(() -> HealthAnswer.yes(role() + lowSpace() + caughtUp.losses()));
  }

  /** As {@link #ready}, but the node's other groups do not count. */
  public boolean isCurrent() {
    return obstacle().isEmpty();
  }

  private Optional<String> obstacle() {
    return ended()
        .or(unready)
        .or(fitness::unready)
        .or(this::cutOff)
        .or(caughtUp::behind)
        .or(progress::unready);
  }

  /** The status that this replica reports to the others. Never blocks. */
  public PeerAnswer.NodeStatus nodeStatus() {
    NodeStatusProto.Builder status = NodeStatusProto.newBuilder();
    additional.get().ifPresent(groups -> groups.describe(status));
    groupsBehind().ifPresent(status::setGroupsBehind);
    ended().or(this::cutOff).or(caughtUp::behind).ifPresent(status::setBehind);
    fitness.unfit().ifPresent(status::setUnfit);
    status
        .setRunsMillis(caughtUp.runsMillis())
        .setIsSending(server.isSending() || links.isSending());
    return new PeerAnswer.NodeStatus(status.setDiskWaitMillis(fitness.waitMillis()).build());
  }

  /** Why the replica makes no progress; empty if it does. */
  public Optional<String> stalled() {
    return cutOff().or(progress::unready);
  }

  /** The leader, its address and the cause, if this replica cannot call it. */
  public Optional<String> brokenLink() {
    return brokenLink.get();
  }

  private Optional<String> cutOff() {
    return brokenLink().map(link -> "the replica cannot reach its leader " + link);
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
    return additional.get().flatMap(AdditionalGroups::behind);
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
