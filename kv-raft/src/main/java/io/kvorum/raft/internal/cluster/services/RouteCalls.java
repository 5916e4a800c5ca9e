// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.internal.backup.ClusterGroups;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.cluster.PlacementControl;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto.KindCase;
import io.kvorum.raft.internal.net.protocol.NodeProto.DrainProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.GroupStepProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.MoveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementChangeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Answers the calls of {@code kv} about the whole cluster: its routes, its placement and its level.
 */
final class RouteCalls {

  private RouteCalls() {}

  /** Adds the handlers to the dispatcher of the first group; they run on threads that may wait. */
  static void register(
      Dispatcher dispatcher,
      NodeServices groups,
      Supplier<Map<String, String>> status,
      Executor threads,
      Ticker ticker) {
    dispatcher.onCall(
        KindCase.CLUSTER_STATUS,
        threads,
        call -> ResultProto.newBuilder().putAllFacts(status.get()));
    dispatcher.onCall(
        KindCase.MOMENT, threads, call -> restorePoint(groups.kept(), call.getMoment(), ticker));
    dispatcher.onAuditedCall(
        KindCase.GROUP_STEP, threads, (call, origin) -> take(groups, call.getGroupStep(), origin));
    dispatcher.onAuditedCall(
        KindCase.DRAIN,
        threads,
        (call, origin) -> drain(groups.control(), call.getDrain(), origin));
    dispatcher.onCall(
        KindCase.PLACEMENT, threads, call -> change(groups.control(), call.getPlacement()));
    dispatcher.onCall(
        KindCase.RAISE_LEVEL,
        threads,
        call -> {
          groups.raiseFeatureLevel(
              (int) call.getRaiseLevel().getFirst(),
              Duration.ofMillis(call.getRaiseLevel().getSecond()));
          return ResultProto.newBuilder();
        });
    dispatcher.onAuditedCall(
        KindCase.ERASE,
        threads,
        (call, origin) -> new ClusterErasure(groups).answer(call.getErase(), origin));
    dispatcher.onCall(KindCase.RANGES, threads, call -> ranges(groups));
    dispatcher.onCall(
        KindCase.MOVE,
        threads,
        call -> {
          MoveProto move = call.getMove();
          groups.move(
              Protos.range(move.getKeys()),
              move.getGroup(),
              Duration.ofMillis(move.getTimeoutMillis()));
          return ResultProto.newBuilder();
        });
    dispatcher.onCall(
        KindCase.SPLIT,
        threads,
        call -> {
          groups.split(call.getSplit().toByteArray());
          return ResultProto.newBuilder();
        });
    dispatcher.onCall(
        KindCase.BALANCE,
        threads,
        call -> {
          groups.balance(Duration.ofMillis(call.getBalance()));
          return ResultProto.newBuilder();
        });
  }

  private static ResultProto.Builder drain(
      PlacementControl control, DrainProto drain, Origin origin) {
    if (drain.getUndo()) {
      drain.getNodesList().forEach(control::undrain);
    } else {
      control.drain(
          drain.getNodesList(),
          drain.getAllowUnknown(),
          Duration.ofMillis(drain.getTimeoutMillis()),
          origin);
    }
    return ResultProto.newBuilder();
  }

  private static ResultProto.Builder change(PlacementControl control, PlacementChangeProto change) {
    switch (change.getKindCase()) {
      case PAUSED -> control.setPaused(change.getPaused());
      case REPAIR_MILLIS -> control.setRepairDelay(Duration.ofMillis(change.getRepairMillis()));
      case ZONE -> control.setZone(change.getNode(), change.getZone());
      case KIND_NOT_SET ->
          throw new InvalidArgumentException(
              "this node does not support the call; upgrade it to a newer release");
    }
    return ResultProto.newBuilder();
  }

  private static ResultProto.Builder ranges(NodeServices groups) {
    ResultProto.Builder result = ResultProto.newBuilder().setText(groups.sharding().underWay());
    for (RoutedRange range : groups.sharding().ranges()) {
      MoveProto.Builder shown =
          MoveProto.newBuilder().setKeys(Protos.range(range.keys())).setGroup(range.group());
      range.leader().ifPresent(shown::setLeader);
      result.addRanges(shown);
    }
    return result;
  }

  private static ResultProto.Builder restorePoint(
      ClusterGroups groups, boolean isWanted, Ticker ticker) {
    ClusterGroups.Census census = groups.census();
    ResultProto.Builder result =
        ResultProto.newBuilder()
            .setMore(!census.isComplete())
            .setText(String.join(",", census.omitted()));
    Set<String> routed = census.routed();
    Set<String> apart = census.apart();
    if (isWanted) {
      RestorePoint point = groups.restorePoint(apart, ticker.deadline(groups.timeout()));
      result.setTimestamp(point.ts()).setOldest(point.firstTs());
      routed = point.groups();
      apart = point.apart();
    }
    groups.hosted().forEach(name -> result.putFacts(name, ""));
    routed.forEach(name -> result.putFacts(name, "routes"));
    apart.forEach(name -> result.putFacts(name, "apart"));
    return result;
  }

  private static ResultProto.Builder take(NodeServices groups, GroupStepProto step, Origin origin) {
    Duration timeout = Duration.ofMillis(step.getTimeoutMillis());
    switch (step.getKindCase()) {
      case FOUND -> groups.replicas().first().requestFounding();
      case SPREAD -> groups.route(Routes.all(Sharding.FIRST));
      case CREATE -> groups.control().createGroup(step.getGroup(), timeout);
      case RETIRE -> groups.retire(step.getGroup(), timeout);
      case RESTORE -> {
        Commit last =
            groups.restore().run(step.getGroup(), groups.backupFolder(step.getRestore()), origin);
        return ResultProto.newBuilder().setTimestamp(last.timestamp());
      }
      case JOIN -> {
        var _ = groups.join(step.getGroup()).replica().awaitLeader(timeout);
      }
      case KIND_NOT_SET ->
          throw new InvalidArgumentException(
              "this node does not support the call; upgrade it to a newer release");
    }
    return ResultProto.newBuilder();
  }
}
