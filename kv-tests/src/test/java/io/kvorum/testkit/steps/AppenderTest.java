// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.ratis.RatisGroup;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.wire.Message;
import io.kvorum.testkit.wire.Network;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a leader sends, as the network sees it. */
@Tag("slow")
@Timeout(120)
final class AppenderTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] KEY = {1};

  @TempDir Path folder;

  private final List<Integer> ports = FreePorts.choose(3);
  private final Queue<AppendEntriesRequestProto> sent = new ConcurrentLinkedQueue<>();
  private final Set<String> answering = ConcurrentHashMap.newKeySet();
  private volatile Predicate<Message> isHeld = message -> false;

  private final Network network =
      new Network(message -> {
        if (message.body() instanceof AppendEntriesRequestProto append) {
          sent.add(append);
        } else if (message.body() instanceof AppendEntriesReplyProto reply
            && reply.getMatchIndex() >= 0) {
          answering.add(Thread.currentThread().getName());
        }
        boolean holds = isHeld.test(message);
        return () -> !holds;
      });

  @Test
  void aFrozenFollowerHoldsUpNoWriteAndCatchesUp() {
    try (KvNode n1 = start("n1");
        KvNode n2 = start("n2");
        KvNode n3 = start("n3")) {
      var _ = n1.kv().put(KEY, KEY);
      KvNode leader = Map.of("n1", n1, "n2", n2, "n3", n3).get(n1.awaitLeader(PATIENCE));
      KvNode frozen = n3.equals(leader) ? n2 : n3;
      isHeld =
          message ->
              message.to().equals(frozen.id()) && message.connection().lane() == Message.Lane.RAFT;

      Commit last = null;
      for (int i = 0; i < 30; i++) { // more than its connection takes in
        last = leader.kv().put(KEY, new byte[100_000]);
      }

      // The messages that are held never arrive, and their stream does not end.
      isHeld = message -> false;
      long written = Objects.requireNonNull(last).timestamp();
      await()
          .atMost(PATIENCE.multipliedBy(3))
          .ignoreExceptions()
          .until(() -> frozen.kv().get(KEY, ReadOptions.atLeast(written)) != null);
    }
  }

  @Test
  void noThreadBelongsToAFollowerAndNoMessageCommitsWhatItDoesNotName() {
    try (KvNode n1 = start("n1");
        KvNode n2 = start("n2");
        KvNode n3 = start("n3")) {
      for (KvNode node : List.of(n1, n2, n3)) {
        var _ = node.kv().put(KEY, KEY);
      }

      assertThat(Thread.getAllStackTraces().keySet())
          .noneMatch(thread -> thread.getName().contains("Appender"));
      assertThat(answering).anyMatch(name -> name.endsWith("SegmentedRaftLogWorker"));
      assertThat(sent)
          .isNotEmpty()
          .allMatch(append ->
              append.getLeaderCommit()
                  <= (append.hasPreviousLog() ? append.getPreviousLog().getIndex() : -1)
                      + append.getEntriesCount());
    }
  }

  /** The follower may still be truncating, and would take the entry for fsynced. */
  @Test
  void aNewLeadersHeartbeatCommitsOnlyWhatTheFollowerHasConfirmed() {
    try (KvNode n1 = start("n1");
        KvNode n2 = start("n2");
        KvNode n3 = start("n3")) {
      List<KvNode> all = List.of(n1, n2, n3);
      await().atMost(PATIENCE).until(() -> all.stream().allMatch(node -> node.ready().isYes()));
      await().atMost(PATIENCE).ignoreExceptions().until(() -> takesOver(n1));
      isHeld = message -> message.to().equals("n3");
      long term = n1.kv().put(KEY, KEY).position().term();

      await().atMost(PATIENCE).ignoreExceptions().until(() -> takesOver(n2));

      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(sent)
                  .filteredOn(append ->
                      append.getLeaderTerm() > term
                          && append.getEntriesCount() == 0
                          && append.getServerRequest().getReplyId().toStringUtf8().equals("n3"))
                  .isNotEmpty()
                  .allMatch(heartbeat -> heartbeat.getLeaderCommit() < 0));
      isHeld = message -> false;
    }
  }

  /** Else a leaving voter could get its removal first, and refuse its vote to all the others. */
  @Test
  void aConfigurationIsNotSentBeforeTheLeaderHasAdoptedIt() throws IOException {
    try (KvNode n1 = start("n1");
        KvNode n2 = start("n2");
        KvNode n3 = start("n3")) {
      n1.kv().put(KEY, KEY);
      KvNode leader =
          Objects.requireNonNull(
              Map.of("n1", n1, "n2", n2, "n3", n3).get(n1.awaitLeader(PATIENCE)));
      RatisGroup raft = (RatisGroup) SimulatedStart.raft(leader);
      await().atMost(PATIENCE).until(() -> leader.featureLevel() >= 3); // then the log is quiet
      long term = raft.term();
      // Only the first half of Ratis's appendConfiguration.
      long index = raft.log().append(term, LogProtoUtils.toRaftConfiguration(raft.log().get(0)));

      int before = sent.size();
      await().atMost(PATIENCE).until(() -> sent.size() >= before + 6); // heartbeats

      assertThat(sent)
          .flatExtracting(AppendEntriesRequestProto::getEntriesList)
          .noneMatch(entry -> entry.getTerm() == term && entry.getIndex() == index);
    }
  }

  /** Ratis takes a follower that was sent no checkpoint for one with a checkpoint at index 0. */
  @Test
  void aFollowerWithOnlyTheFirstEntryGetsACheckpoint() {
    Set<String> first = ConcurrentHashMap.newKeySet(); // the leader of entry 0
    isHeld =
        message -> {
          if (message.body() instanceof AppendEntriesRequestProto append
              && append.getEntriesCount() > 0
              && append.getEntries(0).getIndex() > 0) {
            if (first.isEmpty()) {
              first.add(message.from());
            }
            return !first.contains(message.to());
          }
          return first.contains(message.from()) && !message.isAnswer();
        };
    try (KvNode n1 = start("n1");
        KvNode n2 = start("n2");
        KvNode n3 = start("n3")) {
      List<KvNode> all = List.of(n1, n2, n3);
      await().atMost(PATIENCE).until(() -> !first.isEmpty());
      List<KvNode> others = all.stream().filter(node -> !first.contains(node.id())).toList();
      await().atMost(PATIENCE).until(() -> others.stream().anyMatch(KvNode::isLeader));
      KvNode leader = others.stream().filter(KvNode::isLeader).findAny().orElseThrow();
      KvNode behind = others.get(1 - others.indexOf(leader));
      leader.kv().put(KEY, KEY);
      RatisGroup raft = (RatisGroup) SimulatedStart.raft(leader);
      raft.log().purge(leader.checkpoint(PATIENCE).index()).join();
      assertThat(raft.firstIndex()).isOne();
      assertThat(SimulatedStart.raft(behind).lastIndex()).isZero();

      isHeld = message -> false;
      network.reset(connection -> true);

      await().atMost(PATIENCE).ignoreExceptions().until(() -> behind.kv().get(KEY) != null);
    }
  }

  private static boolean takesOver(KvNode node) {
    node.transferLeadership(node.id(), PATIENCE);
    return node.isLeader();
  }

  private KvNode start(String id) {
    String group =
        IntStream.range(0, 3)
            .mapToObj(i -> "n" + (i + 1) + "=127.0.0.1:" + ports.get(i))
            .collect(Collectors.joining(","));
    return network
        .connect(id, KvNode.builder().dataDir(folder.resolve(id)).peer(id).group(group))
        .start();
  }
}
