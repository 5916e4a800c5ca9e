// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import io.kvorum.api.LogPosition;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.witness.Witness;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Watches all replicas of a deployment, and fails the seed as soon as one of Raft's invariants is
 * broken. A {@link Witness} judges the messages of each group. This class adds what only the
 * replicas' insides show: a leader holds all that was applied, and all replicas apply the same
 * entry at an index. A second cluster of the same name breaks the invariants, too.
 */
public final class Ledger {

  /** What the kernel counts for each new leader. */
  public static final String ELECTED = "step: a leader is elected";

  /** Counted for each entry that a leader stamps before it has found out about its suspend. */
  public static final String TIME_LAGS = "step: log time lags after a suspend";

  private static final long LAG_MILLIS = 1_000;

  private final class Group {
    final Witness witness;
    final Map<Long, LogEntryProto> entries = new HashMap<>();
    LogPosition newest = LogPosition.NONE;
    long membersIndex = -1;
    Set<String> voters = Set.of();

    Group(String name) {
      witness = new Witness((rule, facts) -> fail(rule + " in " + name + ": " + facts));
    }
  }

  private final Map<String, Group> groups = new TreeMap<>();
  private final boolean judges;

  public Ledger() {
    this(true);
  }

  /**
   * @param judges false where a group may begin anew under its old name
   */
  public Ledger(boolean judges) {
    this.judges = judges;
  }

  /** Tells the witness of a group what a replica sends. A crashed process sends nothing. */
  void tell(Endpoint where, String name, Consumer<Witness> message) {
    if (!where.isGone) {
      message.accept(groups.computeIfAbsent(name, Group::new).witness);
    }
  }

  void elected(Endpoint where, String name, long term, SimReplica leader) {
    if (where.isGone) {
      return;
    }
    Kernel.current().count(ELECTED);
    Group group = groups.computeIfAbsent(name, Group::new);
    group.witness.leads(leader.self(), term);
    if (term > group.newest.term() && leader.lastIndex() < group.newest.index()) {
      fail(leader.self() + " leads " + name + " without the committed entry " + group.newest);
    }
  }

  void committed(Endpoint where, String name, LogEntryProto entry) {
    if (where.isGone) {
      return;
    }
    Group group = groups.computeIfAbsent(name, Group::new);
    LogEntryProto other = group.entries.putIfAbsent(entry.getIndex(), entry);
    if (other != null && !other.equals(entry)) {
      fail(
          "entry "
              + entry.getIndex()
              + " of "
              + name
              + " is committed in term "
              + other.getTerm()
              + ", and another one in term "
              + entry.getTerm());
    } else if (entry.getIndex() > group.newest.index()) {
      group.newest = new LogPosition(entry.getTerm(), entry.getIndex());
    }
    if (other == null && entry.hasStateMachineLogEntry() && where.process.suspendedNanos() > 0) {
      long hint = Commands.decode(entry.getStateMachineLogEntry().getLogData()).clockHint();
      if (Kernel.current().epochMillis() - LogTime.millisOf(hint) > LAG_MILLIS) {
        Kernel.current().count(TIME_LAGS);
      }
    }
    if (entry.hasConfigurationEntry() && entry.getIndex() > group.membersIndex) {
      group.membersIndex = entry.getIndex();
      group.voters =
          entry.getConfigurationEntry().getOldPeersCount() > 0
              ? Set.of()
              : StoredMembers.voters(entry).keySet();
    }
  }

  /** An additional group has lost all replicas of its history, and begins a new one. */
  public void forget(String group) {
    groups.keySet().removeIf(name -> name.endsWith("/" + group));
  }

  /**
   * The committed voters of each group, by the name of its cluster; none in the midst of a change.
   */
  public Map<String, Set<String>> voters() {
    Map<String, Set<String>> voters = new TreeMap<>();
    groups.forEach((name, group) -> voters.put(name, new TreeSet<>(group.voters)));
    return voters;
  }

  private void fail(String what) {
    if (judges) {
      Kernel.current().fail(new AssertionError(what));
    }
  }
}
