// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import io.kvorum.api.GroupMember.Role;
import io.kvorum.api.KvException;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A procedure of Raft, as a script for a group in which n1 leads n2 and n3. In its variant with a
 * dead voter, that one is gone before the procedure begins. It returns only if the leader crashes.
 */
enum Procedure {

  /** n2 takes over. If n1 is not dead, its Raft connections stall, and it can still ask n3. */
  ELECTION("n1", three()) {
    /* Neither the leader nor the voter is to give up before the election is over. */
    @Override
    KvNode.Builder settings(String id, KvNode.Builder node) {
      return id.equals("n2")
          ? node
          : node.electionTimeout(Trial.ELECTION_MIN, Duration.ofMillis(1_500));
    }

    @Override
    void begin(Trial trial) {
      trial.onlyCandidate("n2");
      trial.stallRaftOf("n1");
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return trial.hasStruck() || trial.hasLed("n2");
    }
  },

  TRANSFER("n3", three()) {
    @Override
    void begin(Trial trial) {
      trial.aside(() -> trial.node("n1").transferLeadership("n2", Duration.ofSeconds(10)));
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return trial.hasStruck() || trial.hasLed("n2");
    }
  },

  /** n4 starts on an empty directory, and asks to be a voter. */
  JOIN("n3", three(), four()) {
    @Override
    void begin(Trial trial) {
      trial.start("n4");
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return has(leader, "n4", Role.VOTER) && trial.isReady("n4");
    }
  },

  /** An ordinary write, after n4 has joined. The dead voter has missed the join too. */
  WRITE("n3", four()) {
    @Override
    void prepare(Trial trial) {
      trial.stopDeadVoter();
      REPLACEMENT.prepare(trial);
    }

    @Override
    void begin(Trial trial) {} // the load writes

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      var _ = leader.kv().put(new byte[] {'w'}, new byte[1]);
      return true;
    }
  },

  /** The placement loop makes the learner n4 a voter. It has restarted as a learner before. */
  PROMOTION("n3", three(), four()) {
    @Override
    KvNode.Builder settings(String id, KvNode.Builder node) {
      return node.replicas(4);
    }

    @Override
    void prepare(Trial trial) {
      trial.repeat("a pause", leader -> leader.cluster().pause());
      trial.start("n4");
      trial.await("a learner", leader -> has(leader, "n4", Role.LEARNER) && trial.isReady("n4"));
      trial.restart("n4");
    }

    @Override
    void begin(Trial trial) {
      trial.aside(() -> trial.node("n1").cluster().resume());
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      if (trial.hasStruck()) {
        leader.cluster().resume();
      }
      return has(leader, "n4", Role.VOTER) && trial.isReady("n4");
    }
  },

  /** n4 takes the place of n3. The steps up to its vote are those of a join. */
  REPLACEMENT("n3", four(), Set.of("n1", "n2", "n4")) {
    @Override
    void prepare(Trial trial) {
      trial.start("n4");
      trial.await("a fourth voter", leader -> JOIN.isDone(trial, leader));
    }

    @Override
    void begin(Trial trial) {
      trial.aside(() -> replace(trial, trial.node("n1")));
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      if (trial.hasStruck()) {
        replace(trial, leader);
      }
      return !leader.members().containsKey("n3");
    }

    private void replace(Trial trial, KvNode leader) {
      leader.replaceMember("n3", "n4", trial.address("n4"), CALL);
    }
  },

  /** The drained n3 becomes a learner. The steps up to the vote of n4 are those of a promotion. */
  DRAIN("n3", four(), Set.of("n1", "n2", "n4")) {
    @Override
    KvNode.Builder settings(String id, KvNode.Builder node) {
      return node.replicas(3);
    }

    @Override
    void prepare(Trial trial) {
      trial.repeat("a pause", leader -> leader.cluster().pause());
      trial.start("n4");
      trial.await("a learner", leader -> has(leader, "n4", Role.LEARNER) && trial.isReady("n4"));
      trial.repeat("a fourth voter", leader -> leader.addMember("n4", trial.address("n4"), CALL));
      trial.aside(() -> trial.node("n1").cluster().drain("n3", CALL));
      trial.await(
          "the mark of the drain",
          leader ->
              leader.cluster().status().nodes().stream().anyMatch(ClusterStatus.Node::isDrained));
    }

    @Override
    void begin(Trial trial) {
      trial.aside(() -> trial.node("n1").cluster().resume());
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      if (trial.hasStruck()) {
        leader.cluster().resume();
      }
      return trial.runs("n3")
          ? has(leader, "n3", Role.LEARNER) && trial.isReady("n3")
          : !has(leader, "n3", Role.VOTER);
    }
  },

  /** n3 returns after the log was purged, and is sent a checkpoint. */
  INSTALL("n2", three()) {
    @Override
    KvNode.Builder settings(String id, KvNode.Builder node) {
      return node.checkpointEvery(40);
    }

    @Override
    void prepare(Trial trial) {
      var _ = leaveBehind(trial, 25);
    }

    @Override
    void begin(Trial trial) {
      trial.start("n3");
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return trial.isReady("n3");
    }
  },

  /**
   * n3 returns, and the log is purged while the leader reads it for n3. Then n3 gets a checkpoint.
   */
  PURGE("n2", three()) {
    @Override
    void prepare(Trial trial) {
      long checkpoint = leaveBehind(trial, 1);
      trial.purgeUnderReader("n3", checkpoint);
    }

    @Override
    void begin(Trial trial) {
      INSTALL.begin(trial);
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return INSTALL.isDone(trial, leader);
    }
  },

  /** The former leader n3 returns with uncommitted entries, which n1 overwrites. */
  TAIL("n2", three()) {
    @Override
    void prepare(Trial trial) {
      trial.stopWithUncommittedTail(10, "n3");
    }

    @Override
    void begin(Trial trial) {
      INSTALL.begin(trial);
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return INSTALL.isDone(trial, leader);
    }
  },

  /**
   * Of five voters, n3 and n2 hold the same uncommitted entries. n3 returns, and gets a checkpoint
   * that ends within them. At the end n3 leads while n2 returns.
   */
  CONFLICT("n5", Set.of("n1", "n2", "n3", "n4", "n5")) {
    @Override
    List<String> founders() {
      return replicas();
    }

    @Override
    List<String> victims() {
      return List.of("n1", "n3", "n4");
    }

    @Override
    void prepare(Trial trial) {
      trial.stopWithUncommittedTail(40, "n3", "n2");
      trial.write(2);
      trial.purgeLogs();
    }

    @Override
    void begin(Trial trial) {
      INSTALL.begin(trial);
    }

    @Override
    boolean isDone(Trial trial, KvNode leader) {
      return INSTALL.isDone(trial, leader);
    }

    @Override
    void finish(Trial trial) {
      trial.lead("n3");
      trial.restart("n2");
    }
  };

  private static final Duration CALL = Duration.ofSeconds(3);

  /** The voter that is dead in the second variant. */
  final String deadVoter;

  @SuppressWarnings("ImmutableEnumChecker") // List.of and Set.of
  private final List<Set<String>> voters;

  Procedure(String deadVoter, Set<String> voters) {
    this(deadVoter, voters, voters);
  }

  Procedure(String deadVoter, Set<String> before, Set<String> after) {
    this.deadVoter = deadVoter;
    this.voters = List.of(before, after);
  }

  private static Set<String> three() {
    return Set.of("n1", "n2", "n3");
  }

  private static Set<String> four() {
    return Set.of("n1", "n2", "n3", "n4");
  }

  /** All replicas that take part. */
  List<String> replicas() {
    return voters.stream().flatMap(Set::stream).distinct().sorted().toList();
  }

  /** The replicas that found the group. The others join it. */
  List<String> founders() {
    return List.of("n1", "n2", "n3");
  }

  /** The replicas that a fault may strike. */
  List<String> victims() {
    return replicas();
  }

  /** Whether these replicas are a majority of the voters, both before and after the procedure. */
  boolean isMajority(Set<String> running) {
    return voters.stream()
        .allMatch(all -> all.stream().filter(running::contains).count() > all.size() / 2);
  }

  /** The members that must hold all writes at the end, if they run. */
  Set<String> votersAfter() {
    return voters.get(1);
  }

  KvNode.Builder settings(String id, KvNode.Builder node) {
    return node;
  }

  /** What comes before the first step. */
  void prepare(Trial trial) {}

  /** Sets the procedure going. Does not wait. */
  abstract void begin(Trial trial);

  /**
   * Whether it has come to its end. After a fault, the operator repeats its call here.
   *
   * @throws KvException to be asked again
   */
  abstract boolean isDone(Trial trial, KvNode leader);

  /** What comes after the fault has ended. */
  void finish(Trial trial) {}

  /* Stops n3, and returns the index of a checkpoint that n1 takes so many writes into a later term. */
  private static long leaveBehind(Trial trial, int writes) {
    trial.stop("n3");
    trial.write(1);
    // A new term begins a new file of the log, and only whole files are purged.
    trial.onlyCandidate(null); // n2 may lose its office with the longer log
    trial.repeat("a new term", leader -> leader.transferLeadership("n2", CALL));
    trial.repeat("the first leader", leader -> leader.transferLeadership("n1", CALL));
    trial.write(writes);
    trial.onlyCandidate("n1");
    AtomicLong index = new AtomicLong();
    trial.repeat("a checkpoint", leader -> index.set(leader.checkpoint(CALL).index()));
    return index.get();
  }

  /** Whether this replica votes from the beginning to the end. */
  boolean alwaysVotes(String replica) {
    return voters.stream().allMatch(all -> all.contains(replica)) && founders().contains(replica);
  }

  private static boolean has(KvNode leader, String member, Role role) {
    return leader.members().values().stream()
        .anyMatch(one -> one.id().equals(member) && one.role() == role);
  }
}
