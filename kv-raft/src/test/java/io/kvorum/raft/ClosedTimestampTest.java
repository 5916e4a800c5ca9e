// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.bytes;
import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.Ceiling;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.node.replica.LocalGroup;
import io.kvorum.raft.internal.node.replica.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A quiet group promises without an entry that nothing more commits up to a timestamp. */
@Timeout(240)
@Tag("slow")
class ClosedTimestampTest {

  private static final byte[] KEY = bytes("a");

  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theEventsOfOneGroupCostAQuietOneAnEntryInSomeSeconds(boolean isClient) throws Exception {
    try (ThreeGroups groups = new ThreeGroups(dir);
        KvorumClient client = groups.client()) {
      ReplicatedKv kv = isClient ? client.sharded() : groups.kv;
      Watched watch = Watched.of(kv, KeyRange.all(), kv.readTimestamp());
      long before = groups.replica("c").server().lastIndex();

      long last = 0;
      for (int i = 0; i < 40; i++) {
        last = groups.kv.put(KEY, KEY).timestamp();
        assertThat(watch.next()).isEqualTo(last);
      }

      assertThat(groups.replica("c").server().lastIndex() - before).isLessThan(20);
      assertThat(kv.get(bytes("c"), ReadOptions.at(last))).isNull();
      long inC = groups.kv.put(bytes("c"), KEY).timestamp();
      assertThat(inC).isGreaterThan(last);
      assertThat(watch.next()).isEqualTo(inC);
    }
  }

  @Test
  void nothingCommitsInWhatWasClosedBesideAWriterWhoseClockStandsStill() {
    try (KvNode node =
        new NodeBuilder().clock(() -> System.currentTimeMillis() / 8 * 8).dataDir(dir).start()) {
      Replica replica = atLevel(node);
      NavigableSet<Long> commits = new ConcurrentSkipListSet<>();
      AtomicBoolean ended = new AtomicBoolean();
      CompletableFuture<Void> writer = write(node.kv(), KEY, 10, commits, ended);
      List<PeerAnswer.Closed> promises = new ArrayList<>();
      while (commits.size() < 200 && !writer.isDone()) {
        tryClose(replica).filter(told -> !promises.contains(told)).ifPresent(promises::add);
      }
      ended.set(true);
      writer.join();

      assertThat(promises)
          .anyMatch(told -> told.closedTs() > told.lastCommitTs())
          .allSatisfy(told ->
              assertThat(commits.tailSet(told.lastCommitTs(), false))
                  .allMatch(ts -> ts > told.closedTs()));
    }
  }

  /** An entry that passed beside it could land in what was closed, or leap to a ceiling. */
  @Test
  void everyProposalComesByTheClosedTimestamps() {
    JavaClasses classes =
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.kvorum.raft");

    assertThat(
            classes
                .get(RaftGroup.class)
                .getMethod("propose", ProposalGate.class)
                .getAccessesToSelf())
        .extracting(access -> access.getOriginOwner().getSimpleName())
        .containsOnly("ClosedTimestamps");
  }

  @Test
  void nothingIsClosedAtAnExpiryThatReadsDoNotShowYet() {
    try (KvNode node = KvNode.open(dir)) {
      Replica replica = atLevel(node);
      for (int i = 0; i < 10; i++) {
        long expiry = LogTime.after(node.kv().put(KEY, KEY, Duration.ofMillis(50)).timestamp(), 50);
        while (replica.state().applied().lastCommitTs() < expiry) {
          tryClose(replica)
              .filter(told -> told.lastCommitTs() < expiry)
              .ifPresent(told -> assertThat(told.closedTs()).isLessThan(expiry));
        }
      }
    }
  }

  @Test
  void aNewLeaderWaitsUntilItsClockHasPassedTheCeiling() {
    long ceiling;
    try (KvNode node = KvNode.open(dir)) {
      ceiling = withCeiling(atLevel(node)).ts();
    }
    try (KvNode node = KvNode.open(dir)) {
      long ts = node.kv().withTimeout(PATIENCE).put(KEY, KEY).timestamp();

      assertThat(ts).isGreaterThan(ceiling);
      assertThat(LogTime.millisOf(ts)).isLessThanOrEqualTo(System.currentTimeMillis());
    }
  }

  @Test
  void aNewLeaderWhoseClockIsFarBehindCommitsAboveTheCeiling() {
    long ceiling;
    try (KvNode node = KvNode.open(dir)) {
      ceiling = withCeiling(atLevel(node)).ts();
    }
    try (KvNode node =
        new NodeBuilder()
            .clock(() -> System.currentTimeMillis() - 3_600_000)
            .dataDir(dir)
            .start()) {
      assertThat(node.kv().withTimeout(PATIENCE).put(KEY, KEY).timestamp()).isGreaterThan(ceiling);
    }
  }

  @Test
  void aLeaderThatHandsOverLeavesNoCeiling() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      List<KvNode> all = new ArrayList<>();
      for (int number = 1; number <= 3; number++) { // a quarter of the timeout is for the entry
        all.add(
            nodes.start(
                nodes
                    .described(number)
                    .electionTimeout(Duration.ofSeconds(4), Duration.ofSeconds(8))
                    .group(nodes.members(3))));
      }
      all.get(0).transferLeadership("n1", PATIENCE);
      Replica successor = atLevel(all.get(1));
      Ceiling ceiling = withCeiling(successor);

      all.get(0).transferLeadership("n2", PATIENCE);

      assertThat(all.get(1).kv().put(KEY, KEY).position().term()).isGreaterThan(ceiling.term());
      assertThat(StateReads.ceiling(successor.state().store()).ts()).isZero();
    }
  }

  @Test
  void watchesMissNoCommitOfSlowWritersWhileLeadersChangeAndClocksDiffer() throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      List<KvNode> all = new ArrayList<>();
      for (int number = 1; number <= 3; number++) {
        long off = 15L * number;
        all.add(
            nodes.start(
                ((NodeBuilder) nodes.described(number))
                    .clock(() -> System.currentTimeMillis() + off)
                    .group(nodes.members(3))));
      }
      for (String name : List.of("a", "b")) {
        List<KvGroup> replicas =
            all.stream().map(node -> node.groups().add(name, nodes.members(3))).toList();
        replicas.get(0).transferLeadership("n1", PATIENCE);
        await()
            .atMost(PATIENCE)
            .until(() -> replicas.get(0).replica().level().has(Request.FOLLOW_LEVEL));
      }
      all.get(0).groups().route(Routes.all("a").from(bytes("b"), "b"));
      ReplicatedKv kv = all.get(0).groups().sharded();
      long start = kv.readTimestamp();
      List<Watched> watches =
          all.subList(0, 2).stream()
              .map(node -> Watched.of(node.groups().sharded(), KeyRange.all(), start))
              .toList();
      NavigableSet<Long> commits = new ConcurrentSkipListSet<>();
      AtomicBoolean ended = new AtomicBoolean();
      List<CompletableFuture<Void>> writers =
          List.of(write(kv, KEY, 40, commits, ended), write(kv, bytes("b"), 300, commits, ended));

      for (String leader : List.of("n3", "n1", "n2", "n3")) {
        all.get(0).groups().get("b").transferLeadership(leader, PATIENCE);
        awaitMore(commits);
      }
      all.get(2).groups().get("b").replica().close();
      awaitMore(commits);
      commits.add(kv.put(bytes("b"), KEY).timestamp());
      ended.set(true);
      writers.forEach(CompletableFuture::join);

      for (Watched watch : watches) {
        for (long ts : new TreeSet<>(commits)) {
          assertThat(watch.next()).isEqualTo(ts);
        }
      }
    }
  }

  private static void awaitMore(NavigableSet<Long> commits) {
    int wanted = commits.size() + 30;
    await().atMost(PATIENCE).until(() -> commits.size() >= wanted);
  }

  private static CompletableFuture<Void> write(
      ReplicatedKv kv,
      byte[] key,
      int mostMillis,
      NavigableSet<Long> commits,
      AtomicBoolean ended) {
    Random pauses = new Random(mostMillis);
    return CompletableFuture.runAsync(
        () -> {
          while (!ended.get()) {
            commits.add(kv.withTimeout(PATIENCE).put(key, key).timestamp());
            LockSupport.parkNanos(Duration.ofMillis(pauses.nextInt(mostMillis)).toNanos());
          }
        },
        work -> new Thread(work).start());
  }

  private static Replica atLevel(KvNode node) {
    Replica replica = node.groups().first();
    await().atMost(PATIENCE).until(() -> replica.level().has(Request.FOLLOW_LEVEL));
    return replica;
  }

  private static Ceiling withCeiling(Replica replica) {
    await()
        .atMost(PATIENCE)
        .until(() ->
            tryClose(replica).isPresent() && StateReads.ceiling(replica.state().store()).ts() > 0);
    return StateReads.ceiling(replica.state().store());
  }

  private static Optional<PeerAnswer.Closed> tryClose(Replica replica) {
    LockSupport.parkNanos(100_000); // callers loop
    return new LocalGroup(replica)
        .pauses()
        .closeTimestamp()
        .handle((told, refusal) -> Optional.ofNullable(told))
        .join();
  }
}
