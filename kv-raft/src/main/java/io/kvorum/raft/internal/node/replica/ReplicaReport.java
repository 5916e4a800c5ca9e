// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.GroupMember;
import io.kvorum.api.internal.KvorumJars;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.group.health.Health;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.node.membership.Membership;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.observe.HealthAnswer;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** A replica's status report for an operator. The report needs no other replica. */
record ReplicaReport(
    NodeContext context,
    ReplicaState state,
    RaftGroup server,
    Membership membership,
    Health health,
    GroupLevel level,
    SnapshotHolds holds) {

  private static final String VERSION =
      KvorumJars.versionOf("io.kvorum", "kv-raft", ReplicaReport.class.getClassLoader())
          .orElse("unknown");

  /** One line for each fact, by its name. */
  Map<String, String> lines() {
    Map<String, String> lines = new LinkedHashMap<>();
    lines.put("replica", context.id());
    lines.put("cluster", context.group().cluster());
    lines.put("ready", text(health.ready()));
    lines.put("leader", server.leader().orElse("none"));
    membership.addresses().forEach((id, address) -> lines.put("member." + id, address));
    membership.memberView().seen().values().forEach(member -> addLag(member, lines));
    lines.put("applied", String.valueOf(state.applied().applied().index()));
    lines.put("committed", String.valueOf(server.commitIndex()));
    lines.put("durable", String.valueOf(state.store().durablePosition().index()));
    long last = state.store().lastCommitTs();
    lines.put(
        "last_commit",
        last == 0 ? "none" : Instant.ofEpochMilli(LogTime.millisOf(last)).toString());
    lines.put(
        "oldest_snapshot",
        holds
            .oldest()
            .map(held ->
                "of "
                    + Instant.ofEpochMilli(LogTime.millisOf(held.timestamp()))
                    + ", open for "
                    + held.open().toSeconds()
                    + " s on "
                    + held.holder())
            .orElse("none"));
    lines.put("clock", Instant.ofEpochMilli(state.clock().millis()).toString());
    lines.put("max_value_bytes", String.valueOf(context.settings().storeOptions().maxValueBytes()));
    lines.put("feature_level", String.valueOf(FeatureLevel.of(state.store())));
    Integer hold = context.settings().heldLevel();
    lines.put("feature_level_hold", Objects.toString(hold, "none"));
    String obstacles = level.obstacles();
    lines.put("feature_level_waits_for", obstacles.isEmpty() ? "nothing" : obstacles);
    lines.put("history", Objects.toString(context.directory().identity().history(), "none"));
    lines.put("disk_low", String.valueOf(context.reserve().isLow()));
    lines.put("failure", state.lifecycle().failure().map(String::valueOf).orElse("none"));
    lines.put("disk_free_bytes", String.valueOf(context.reserve().freeBytes()));
    lines.put("version", VERSION);
    lines.put("process", ProcessName.own().label());
    return lines;
  }

  /* Only the leader knows it, and only of a member that has answered in its term. */
  private void addLag(GroupMember member, Map<String, String> lines) {
    member.entriesBehind().stream()
        .filter(entries -> entries <= server.lastIndex())
        .forEach(entries -> lines.put("behind." + member.id(), String.valueOf(entries)));
  }

  private static String text(HealthAnswer answer) {
    return (answer.isYes() ? "yes: " : "no: ") + answer.reason();
  }
}
