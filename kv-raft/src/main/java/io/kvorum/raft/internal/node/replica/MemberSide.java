// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.member.AddressLookup;
import io.kvorum.raft.internal.group.member.EligibilityCheck;
import io.kvorum.raft.internal.group.raft.FirstCommand;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.health.FailureDetector;
import io.kvorum.raft.internal.node.membership.Leadership;
import io.kvorum.raft.internal.node.membership.Membership;
import io.kvorum.raft.internal.node.membership.Removal;
import io.kvorum.raft.internal.node.membership.Standby;
import io.kvorum.raft.internal.node.resources.Founding;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's place in its group: its admission and removal, the other members, the transfer of
 * leadership, and the feature level that all members support.
 */
final class MemberSide {

  private static final Logger LOG = LoggerFactory.getLogger(MemberSide.class);
  private static final Duration LEVEL_TIMEOUT = Duration.ofSeconds(10);

  final Leadership leadership;
  final Membership membership;
  final GroupLevel level;
  final EligibilityCheck eligibilityCheck;
  final Removal removal;
  final FailureDetector detector;

  private final AddressLookup lookup;
  private final NodeContext context;
  private final GroupHandle handle;
  private final RaftGroup server;
  private final WritePipeline pipeline;
  private final Scheduler scheduler;

  /**
   * @param members asks any replica, this one included
   */
  MemberSide(
      NodeContext context,
      ReplicaState state,
      GroupHandle handle,
      WriteSide writeSide,
      ReadSide readSide,
      Peers members,
      ReplicaOwner owner,
      GroupLevel.Limit limit) {
    this.context = context;
    this.handle = handle;
    this.server = handle.server();
    this.pipeline = writeSide.pipeline;
    this.scheduler = context.scheduler();
    NodeSettings settings = context.settings();
    Founding founding = settings.startup().founding();
    PeerLinks links = handle.links();
    StoreReader served = ServedStore.of(state);
    this.leadership =
        new Leadership(
            server,
            links,
            readSide.indexes,
            state.applied(),
            writeSide.closed::handOver,
            scheduler);
    this.membership =
        new Membership(
            server,
            handle.members(),
            handle.memberView(),
            links,
            leadership,
            readSide.grants,
            () -> FeatureLevel.of(state.store()),
            members,
            scheduler,
            context.audit(),
            context.group().keepsLearners(),
            context.directory().incarnations()::hasMet,
            owner::beforeRemoval);
    this.level =
        new GroupLevel(
            context.id(),
            FeatureLevel.FLOOR,
            new StoredLevel(served),
            limit,
            this::othersAndLearners,
            links,
            () -> server.leader().filter(id -> !id.equals(server.self()) || server.isReadyLeader()),
            this::raiseLevel,
            scheduler);
    this.eligibilityCheck =
        new EligibilityCheck(
            context.id(),
            settings.self().address(),
            context.directory().identity().members(),
            !context.group().join().isEmpty(),
            areAllEmpty ->
                context.group().profile().name() == null
                    ? founding.objection(areAllEmpty, settings.self().address())
                    : founding.objectionToAdditional(areAllEmpty || owner.isPlacedAsNew()),
            context.directory().identity(),
            context.directory().incarnations(),
            handle.eligibility(),
            links,
            new NoOpBarrier(
                pipeline,
                state.applied(),
                membership,
                context.group().join().isEmpty() ? null : settings.self().address()),
            state.clock(),
            server::isElected,
            state.events()::broken,
            settings.electionMax(),
            scheduler);
    this.removal =
        new Removal(
            server,
            context.group().profile().wayBack(),
            context.directory().identity()::isAdmitted,
            membership::others,
            links,
            state.events()::broken);
    this.lookup =
        new AddressLookup(
            context.id(),
            settings.addresses(),
            () -> handle.members().known().keySet(),
            handle.port().addresses()::lookedUp,
            scheduler);
    this.detector = new FailureDetector(server, links, scheduler);
  }

  /** Begins to greet the members, and to watch for this replica's removal. */
  void start() {
    lookup.start();
    eligibilityCheck.start();

    if (context.group().keepsLearners()) {
      new Standby(context.group(), handle, removal).begin(scheduler);
    } else {
      removal.begin(scheduler);
    }
  }

  /** Hands leadership to another member, with a bounded wait, if this replica leads. */
  void handOver() {
    if (membership.addresses().size() == 1 || !server.isReadyLeader()) {
      return;
    }
    try {
      Deadline deadline = scheduler.deadline(Leadership.BEFORE_CLOSE);
      Object _ =
          Waiting.until(deadline, leadership.handOverBeforeClose(), UnavailableException::new);
    } catch (KvException e) {
      // Then the others elect one when they miss this one.
      LOG.info(
          "{}: could not transfer leadership before closing: {}", server.self(), e.getMessage());
    }
  }

  void close() {
    lookup.close();
    eligibilityCheck.close();
  }

  private Set<String> othersAndLearners() {
    Set<String> others = new TreeSet<>(membership.all().keySet());
    others.remove(server.self());
    return others;
  }

  private CompletableFuture<?> raiseLevel(int to) {
    List<Request> raise = new ArrayList<>();
    if (!level.has(Request.HISTORY_LEVEL)) { // changes nothing if another replica was first
      raise.add(new Request.BeginHistory(scheduler.uuid(), 0, FirstCommand.time(server)));
    }
    raise.add(new Request.RaiseLevel(to));
    return pipeline.submit(WriteKind.URGENT, Commands.of(raise), scheduler.deadline(LEVEL_TIMEOUT));
  }
}
