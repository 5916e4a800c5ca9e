// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import io.kvorum.api.KeyRange;
import io.kvorum.api.RoutedRange;
import io.kvorum.raft.internal.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.protocol.NodeProto.DrainProto;
import io.kvorum.raft.internal.protocol.NodeProto.GroupStepProto;
import io.kvorum.raft.internal.protocol.NodeProto.MoveProto;
import io.kvorum.raft.internal.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.protocol.Protos;
import io.kvorum.raft.internal.remote.CallEffect;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The groups of running nodes as one store, as seen by a program that runs no node. */
public final class RunningRoutes {

  private static final Duration GRACE = Duration.ofSeconds(5);

  private final RunningGroup nodes;
  private final Duration timeout;
  private final Ticker ticker;

  /**
   * @param nodes the first group of the nodes
   * @param timeout of each call
   */
  public RunningRoutes(RunningGroup nodes, Duration timeout, Ticker ticker) {
    this.nodes = nodes;
    this.timeout = timeout;
    this.ticker = ticker;
  }

  /**
   * Which group holds which keys.
   *
   * @param underWay the moves in progress, as a sentence; empty if nothing is
   */
  public record Shown(List<RoutedRange> ranges, String underWay) {}

  /** Which group holds which keys, in the order of the keys; none while no routes are defined. */
  public Shown ranges() {
    ResultProto told = ask(CallEffect.READS, CallProto.newBuilder().setRanges(true));
    return new Shown(
        told.getRangesList().stream()
            .map(
                range ->
                    new RoutedRange(
                        Protos.range(range.getKeys()),
                        range.getGroup(),
                        range.hasLeader() ? Optional.of(range.getLeader()) : Optional.empty()))
            .toList(),
        told.getText());
  }

  /** See {@link io.kvorum.raft.KvGroups#move}. */
  public void move(KeyRange keys, String group) {
    Object unused =
        ask(
            CallEffect.CHANGES,
            CallProto.newBuilder()
                .setMove(
                    MoveProto.newBuilder()
                        .setKeys(Protos.range(keys))
                        .setGroup(group)
                        .setTimeoutMillis(timeout.toMillis())));
  }

  /** See {@link io.kvorum.raft.KvGroups#FIRST}. */
  public void spread() {
    Object unused = take("", GroupStepProto.newBuilder().setSpread(true));
  }

  /** See {@link io.kvorum.raft.KvCluster#createGroup}. */
  public void create(String group) {
    Object unused = take(group, GroupStepProto.newBuilder().setCreate(true));
  }

  /** See {@link io.kvorum.raft.KvGroups#retire}. */
  public void retire(String group) {
    Object unused = take(group, GroupStepProto.newBuilder().setRetire(true));
  }

  /** See {@link io.kvorum.raft.KvGroups#restore}; returns the timestamp of the last commit. */
  public long restore(String group, String backup) {
    return take(group, GroupStepProto.newBuilder().setRestore(backup)).getTimestamp();
  }

  /** See {@link io.kvorum.raft.KvGroups#join}; waits until the new replica follows a leader. */
  public void join(String group) {
    Object unused = take(group, GroupStepProto.newBuilder().setJoin(true));
  }

  private ResultProto take(String group, GroupStepProto.Builder step) {
    step.setGroup(group).setTimeoutMillis(timeout.toMillis());
    return ask(CallEffect.CHANGES, CallProto.newBuilder().setGroupStep(step));
  }

  /** See {@link io.kvorum.raft.KvGroups#split}. */
  public void split(byte[] key) {
    Object unused = ask(CallEffect.CHANGES, CallProto.newBuilder().setSplit(Protos.bytes(key)));
  }

  /** See {@link io.kvorum.raft.KvGroups#balance}. */
  public void balance() {
    Object unused = ask(CallEffect.CHANGES, CallProto.newBuilder().setBalance(timeout.toMillis()));
  }

  /**
   * See {@link io.kvorum.raft.KvCluster#drain}.
   *
   * @param undo whether the nodes may have replicas again instead
   */
  public void drain(List<String> ids, boolean undo) {
    DrainProto.Builder drain =
        DrainProto.newBuilder().addAllNodes(ids).setUndo(undo).setTimeoutMillis(timeout.toMillis());
    Object unused = ask(CallEffect.CHANGES, CallProto.newBuilder().setDrain(drain));
  }

  /** See {@link io.kvorum.raft.KvCluster#raiseFeatureLevel}. */
  public void raiseFeatureLevel(int level) {
    Object unused =
        ask(
            CallEffect.CHANGES,
            CallProto.newBuilder().setRaiseLevel(Protos.pair(level, timeout.toMillis())));
  }

  private ResultProto ask(CallEffect effect, CallProto.Builder call) {
    Deadline deadline = ticker.deadline(timeout.plus(GRACE));
    return nodes.withOne(
        (address, links) ->
            Waiting.until(deadline, effect.call(links, address, call.build()), effect::lost));
  }
}
