// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.net.protocol.NodeProto.ErasureProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * How far all groups have erased, as one poll has found it.
 *
 * @param erasedTs 0 if a group does not tell
 * @param isFulfilled whether the wish that was asked about is
 * @param waitsFor what holds the groups back; empty if nothing does
 */
public record ErasureState(long erasedTs, boolean isFulfilled, String waitsFor) {
  /** The state with regard to a wish; 0 for none. */
  public static ErasureState of(ClusterView view, long wishTs) {
    Set<String> groups = new TreeSet<>(view.begunGroups());
    groups.add(Layout.FIRST);
    groups.addAll(view.unseenGroups());
    long erasedTs = Long.MAX_VALUE;
    boolean isFulfilled = true;
    List<String> waits = new ArrayList<>();
    for (String group : groups) {
      List<ErasureProto> reports =
          view.reporters().stream()
              .map(node -> view.replica(node, group))
              .filter(replica -> replica.hasErasure() && !replica.hasFailure())
              .map(ReplicaStatusProto::getErasure)
              .toList();
      boolean hasWish =
          reports.stream().mapToLong(ErasureProto::getWishTs).min().orElse(0) >= wishTs;
      Set<String> reasons = new LinkedHashSet<>();
      reports.stream()
          .map(ErasureProto::getWaitsFor)
          .filter(why -> !why.isEmpty())
          .forEach(reasons::add);
      if (reasons.isEmpty() && (reports.isEmpty() || !hasWish)) {
        reasons.add(view.group(group).leader() == null ? "a leader" : "the next step");
      }
      String where = group.equals(Layout.FIRST) ? "" : "in group " + group + ": ";
      reasons.forEach(why -> waits.add(where + why));
      erasedTs =
          Math.min(erasedTs, reports.stream().mapToLong(ErasureProto::getErasedTs).min().orElse(0));
      isFulfilled &= hasWish;
    }
    return new ErasureState(erasedTs, isFulfilled, String.join(". ", waits));
  }

  /** The holder of a snapshot that has been open for longer than this. */
  public static Optional<String> snapshotHolder(ClusterView view, long millis) {
    return view.reporters().stream()
        .flatMap(node -> view.status(node).getGroupsMap().values().stream())
        .map(ReplicaStatusProto::getErasure)
        .filter(replica -> replica.getSnapshotOpenMillis() > millis)
        .map(ErasureProto::getSnapshotHolder)
        .findFirst();
  }

  /** The end of a caller's wait. */
  public static UnavailableException goesOn(String waitsFor) {
    return new UnavailableException(
        "the erasure is not complete yet, and goes on. It waits for "
            + waitsFor
            + ". Start or remove a member that is away, and close any cursor or snapshot that is named",
        null);
  }

  public Instant erasedBefore() {
    return Instant.ofEpochMilli(LogTime.millisOf(erasedTs));
  }
}
