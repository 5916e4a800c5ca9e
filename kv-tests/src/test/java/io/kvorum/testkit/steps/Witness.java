// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.jspecify.annotations.Nullable;

/** Judges Raft's rules by the messages that arrive. Thread-safe. */
final class Witness {

  private final Predicate<String> alwaysVotes;
  private final Consumer<String> broken;

  // guarded by this
  private final TreeMap<Long, String> leaders = new TreeMap<>();
  private final Set<String> behind = new HashSet<>();
  private final Map<String, Long> terms = new HashMap<>(); // the highest that each has told
  private final Map<String, Map<Long, String>> votes = new HashMap<>();

  Witness(Predicate<String> alwaysVotes, Consumer<String> broken) {
    this.alwaysVotes = alwaysVotes;
    this.broken = broken;
  }

  /** The leader of the highest term so far; null before the first. */
  synchronized @Nullable String leader() {
    return leaders.isEmpty() ? null : leaders.lastEntry().getValue();
  }

  synchronized boolean hasLed(String replica) {
    return leaders.containsValue(replica);
  }

  /** Whether a replica has told a leader that it lacks entries. */
  synchronized boolean isKnownToLag(String replica) {
    return behind.contains(replica);
  }

  synchronized void hears(Message message) {
    String sender = message.from();
    if (message.body() instanceof AppendEntriesRequestProto append) {
      tells(sender, append.getLeaderTerm());
      String before = leaders.put(append.getLeaderTerm(), sender);
      if (before != null && !before.equals(sender)) {
        broken.accept("term " + append.getLeaderTerm() + " has two leaders");
      }
      if (append.getInitializing() && alwaysVotes.test(message.to())) { // its appender has failed
        broken.accept(sender + " takes the voter " + message.to() + " for a newcomer");
      }
    } else if (message.body() instanceof AppendEntriesReplyProto reply) {
      tells(sender, reply.getTerm());
      if (reply.getResult() == AppendEntriesReplyProto.AppendResult.INCONSISTENCY) {
        behind.add(sender);
      }
    } else if (message.body() instanceof InstallSnapshotReplyProto reply) {
      tells(sender, reply.getTerm());
    } else if (message.body() instanceof RequestVoteRequestProto vote) {
      tells(sender, vote.getCandidateTerm());
      if (!vote.getPreVote()) {
        votes(sender, vote.getCandidateTerm(), sender);
      }
    } else if (message.body() instanceof RequestVoteReplyProto reply) {
      tells(sender, reply.getTerm());
      if (reply.getServerReply().getSuccess()
          && message.request() instanceof RequestVoteRequestProto vote
          && !vote.getPreVote()) {
        votes(sender, vote.getCandidateTerm(), message.to());
      }
    }
  }

  private void tells(String replica, long term) {
    terms.merge(replica, term, Math::max);
  }

  private void votes(String voter, long term, String candidate) {
    String before = votes.computeIfAbsent(voter, id -> new HashMap<>()).put(term, candidate);
    if (before != null && !before.equals(candidate)) {
      broken.accept(voter + " has voted for " + before + " and " + candidate + " in term " + term);
    }
  }

  /**
   * Compares what a crash has left of a replica with what the replica has told. A term that it has
   * forgotten can get a second leader, though only after further faults.
   */
  synchronized void survives(String replica, Path directory) throws IOException {
    Properties stored = new Properties();
    List<Path> files;
    try (Stream<Path> all = Files.walk(directory)) {
      files = all.filter(file -> file.endsWith("raft-meta")).toList();
    }
    for (Path file : files) {
      try (Reader reader = Files.newBufferedReader(file)) {
        stored.load(reader);
      }
    }
    long term = Long.parseLong(stored.getProperty("term", "0"));
    long told = terms.getOrDefault(replica, 0L);
    String vote = votes.getOrDefault(replica, Map.of()).get(term);
    if (term < told) {
      broken.accept(replica + " has told of term " + told + ", and its disk says " + term);
    } else if (vote != null && !vote.equals(stored.getProperty("votedFor"))) {
      broken.accept(replica + " has forgotten its vote for " + vote + " in term " + term);
    }
  }
}
