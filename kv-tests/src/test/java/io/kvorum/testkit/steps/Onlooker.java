// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import io.kvorum.testkit.wire.Message;
import io.kvorum.testkit.wire.RatisWitness;
import io.kvorum.testkit.witness.Witness;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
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

/**
 * Follows the messages that arrive in a trial, and shows them to the witness of Raft's rules. It
 * also judges what a crash has left of a term and a vote. Thread-safe.
 */
final class Onlooker {

  private final Predicate<String> alwaysVotes;
  private final Consumer<String> broken;
  private final RatisWitness witness;

  // guarded by this
  private final Set<String> behind = new HashSet<>();
  private final Map<String, Long> terms = new HashMap<>(); // the highest that each has told

  Onlooker(Predicate<String> alwaysVotes, Consumer<String> broken) {
    this.alwaysVotes = alwaysVotes;
    this.broken = broken;
    this.witness = new RatisWitness(broken);
  }

  /** The leader of the highest term so far; null before the first. */
  @Nullable String leader() {
    SortedMap<Long, String> leaders = leaders();
    return leaders.isEmpty() ? null : leaders.lastEntry().getValue();
  }

  boolean hasLed(String replica) {
    return leaders().containsValue(replica);
  }

  private SortedMap<Long, String> leaders() {
    return witness.ask(Witness::leaders).stream().findAny().orElseGet(TreeMap::new);
  }

  /** Whether a replica has told a leader that it lacks entries. */
  synchronized boolean isKnownToLag(String replica) {
    return behind.contains(replica);
  }

  synchronized void hears(Message message) {
    witness.hears(message);
    String sender = message.from();
    if (message.body() instanceof AppendEntriesRequestProto append) {
      tells(sender, append.getLeaderTerm());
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
    } else if (message.body() instanceof RequestVoteReplyProto reply) {
      tells(sender, reply.getTerm());
    }
  }

  private void tells(String replica, long term) {
    terms.merge(replica, term, Math::max);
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
    String vote =
        witness.ask(group -> Optional.ofNullable(group.voteOf(replica, term))).stream()
            .flatMap(Optional::stream)
            .findAny()
            .orElse(null);
    if (term < told) {
      broken.accept(replica + " has told of term " + told + ", and its disk says " + term);
    } else if (vote != null && !vote.equals(stored.getProperty("votedFor"))) {
      broken.accept(replica + " has forgotten its vote for " + vote + " in term " + term);
    }
  }
}
