// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.GroupMember;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What a client makes of the answers of its seed and of the members. */
final class LeaderCacheTest {

  private static final UUID GROUP = new UUID(0, 1);
  private static final String SEED = "seed:1";

  private final ManualClock clock = new ManualClock();
  private final Map<String, CompletableFuture<PeerAnswer>> says = new HashMap<>();
  private final List<String> asked = new ArrayList<>();

  private LeaderCache cache() {
    return new LeaderCache(
        GROUP,
        (node, request) -> {
          asked.add(node);
          return says.getOrDefault(node, new CompletableFuture<>());
        },
        () -> new LinkedHashSet<>(List.of("n1", "n2", "n3", SEED)),
        null,
        clock);
  }

  private void tells(String node, UUID group, String self, String leader, String... members) {
    SortedMap<String, GroupMember> all = new TreeMap<>();
    for (String name : members) {
      all.put(
          name,
          new GroupMember(
              name,
              name + ":1",
              GroupMember.Role.VOTER,
              name.equals(leader),
              true,
              OptionalLong.empty(),
              Optional.empty()));
    }
    says.put(
        node, CompletableFuture.completedFuture(new PeerAnswer.Members(group, self, 5, all, "")));
  }

  private void refuses(String node) {
    says.put(node, CompletableFuture.failedFuture(new IOException("connection refused")));
  }

  @Test
  void aNewLeaderIsFoundSoonThoughAnotherNodeIsSilent() {
    LeaderCache cache = cache();
    tells("n2", GROUP, "n2", "", "n1", "n2", "n3");
    assertThat(cache.leader()).isEmpty();
    assertThat(cache.leader()).isEmpty();
    assertThat(asked).as("calls share the questions").hasSize(4);

    tells("n2", GROUP, "n2", "n2", "n1", "n2", "n3");
    clock.advance(Duration.ofMillis(50));
    assertThat(cache.leader()).contains("n2");
  }

  @Test
  void aLeaderThatAnswersIsAskedAlone() {
    LeaderCache cache = cache();
    List.of("n2", "n3", SEED).forEach(this::refuses);
    tells("n1", GROUP, "n1", "n1", "n1", "n2");
    cache.refresh();
    asked.clear();
    clock.advance(Duration.ofSeconds(1));

    assertThat(cache.leader()).contains("n1");
    assertThat(asked).containsExactly("n1");

    refuses("n1");
    tells("n2", GROUP, "n2", "n2", "n1", "n2");
    clock.advance(Duration.ofSeconds(1));
    cache.refresh();
    clock.advance(Duration.ofMillis(50));
    assertThat(cache.leader()).contains("n2");
  }

  @Test
  void aReadLeavesAFrozenLeaderOnceItsSuccessorIsElected() {
    LeaderCache cache = cache();
    tells("n1", GROUP, "n1", "n1", "n1", "n2", "n3");
    tells("n2", GROUP, "n2", "n1", "n1", "n2", "n3");
    cache.refresh();
    says.remove("n1");
    Scheduler scheduler = clock.scheduler();
    PeerAnswer result = new PeerAnswer.Result(ResultProto.getDefaultInstance());
    Failover members =
        new Failover(
            cache,
            (member, request) ->
                cache.expect(
                    member,
                    member.equals("n1")
                        ? new CompletableFuture<>()
                        : CompletableFuture.completedFuture(result)),
            scheduler,
            new Lifecycle("c", new RecentUse(scheduler)),
            Optional::empty);
    var read =
        members.read(
            CallProto.Builder::setGet,
            Protos.applied(0),
            scheduler.deadline(Duration.ofSeconds(10)));
    clock.advance(Duration.ofMillis(600));
    assertThat(read).as("a slow leader keeps its calls").isNotDone();

    tells("n2", GROUP, "n2", "n2", "n1", "n2", "n3");
    clock.advance(Duration.ofMillis(150));
    assertThat(read).isCompletedWithValueMatching(answered -> answered.member().equals("n2"));
  }

  @Test
  void aLeaderThatIsSlowWithOneCallIsAskedAlone() {
    LeaderCache cache = cache();
    tells("n1", GROUP, "n1", "n1", "n1", "n2");
    cache.refresh();
    asked.clear();
    CompletableFuture<PeerAnswer> slow = cache.expect("n1", new CompletableFuture<>());
    clock.advance(Duration.ofSeconds(1));
    assertThat(asked).containsOnly("n1");

    slow.complete(new PeerAnswer.Done());
    asked.clear();
    clock.advance(Duration.ofSeconds(10));
    assertThat(asked).isEmpty();
    assertThat(clock.hasTasks()).isFalse();
  }

  @Test
  void anIdleClientAsksEveryFiveSeconds() {
    LeaderCache cache = cache();
    tells("n1", GROUP, "n1", "n1", "n1", "n2");
    cache.refresh();
    asked.clear();
    for (int second = 0; second < 10; second++) {
      clock.advance(Duration.ofSeconds(1));
      cache.refreshIdle();
    }
    assertThat(asked).containsExactly("n1", "n1");
    assertThat(cache.isInUse()).isFalse();
  }

  @Test
  void anotherHistoryIsFinalOnlyWhenNoNodeCanBeUsed() {
    LeaderCache cache = cache();
    List.of("n1", "n3").forEach(this::refuses);
    says.put(
        SEED, CompletableFuture.failedFuture(new NeverSentException.OtherHistory("any words")));
    tells("n2", GROUP, "n2", "", "n1", "n2", "n3");
    cache.refresh();
    assertThat(cache.denial()).isEmpty();

    refuses("n2");
    clock.advance(Duration.ofSeconds(1));
    cache.refresh();
    assertThat(cache.denial()).containsInstanceOf(StoreFailedException.class);
  }

  @Test
  void aDenialIsKnownByItsTypeAndNotByItsWords() {
    LeaderCache cache = cache();
    List.of("n1", "n2", "n3").forEach(this::refuses);
    says.put(
        SEED, CompletableFuture.failedFuture(new IOException("the access rule does not allow")));
    cache.refresh();
    assertThat(cache.denial()).isEmpty();

    says.put(SEED, CompletableFuture.failedFuture(new NeverSentException.AccessDenied("no")));
    clock.advance(Duration.ofSeconds(1));
    cache.refresh();
    assertThat(cache.denial().orElseThrow())
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining(SEED + ": no");
  }

  @Test
  void aLeaderThatSaysItIsNoneIsForgotten() {
    LeaderCache cache = cache();
    tells("n1", GROUP, "n1", "n1", "n1", "n2");
    assertThat(cache.leader()).contains("n1");

    tells("n1", GROUP, "n1", "", "n1", "n2");
    clock.advance(Duration.ofSeconds(1));
    assertThat(cache.leader()).isEmpty();
  }

  @Test
  void aMemberThatIsBehindDoesNotOverruleTheLeader() {
    LeaderCache cache = cache();
    tells("n1", GROUP, "n1", "n1", "n1", "n2");
    tells("n3", GROUP, "n3", "", "n1", "n3");
    cache.refresh();
    assertThat(cache.addresses()).containsOnlyKeys("n1", "n2");
  }

  @Test
  void aCommandGetsTheFirstNodeThatAnswersAndTheLeaderWithoutWaitingForOthers() {
    LeaderCache cache = cache();
    refuses("n1");
    tells("n2", GROUP, "n2", "n3", "n1", "n2", "n3");
    tells("n3:1", GROUP, "n3", "n3", "n1", "n2", "n3");
    tells(SEED, GROUP, "n9", "n9", "n9"); // founded apart, under the same name

    assertThat(node(cache.askFirst())).contains("n2");
    assertThat(node(cache.askLeader(viewOf("n2")))).contains("n3:1");
  }

  @Test
  void aSilentNodeHoldsACommandUpForTwoSeconds() {
    LeaderCache cache = cache();
    tells("n2", GROUP, "n2", "", "n1", "n2", "n3");
    var first = cache.askFirst();
    var leader = cache.askLeader(viewOf("n2"));
    clock.advance(Duration.ofMillis(1_999));
    assertThat(first).isNotDone();
    assertThat(leader).isNotDone();

    clock.advance(Duration.ofMillis(1));

    assertThat(node(first)).contains("n2");
    assertThat(node(leader)).isEmpty();
    assertThat(cache.errors()).containsEntry("n1", "no answer");
    assertThat(cache.hasTimeout()).isTrue();
  }

  private PeerAnswer.Members viewOf(String node) {
    return (PeerAnswer.Members) Objects.requireNonNull(says.get(node)).join();
  }

  private static Optional<String> node(
      CompletableFuture<Optional<LeaderCache.MembersReply>> search) {
    assertThat(search).isDone();
    return search.join().map(LeaderCache.MembersReply::node);
  }

  @Test
  void anotherGroupDoesNotCount() {
    LeaderCache cache = cache();
    tells(SEED, new UUID(0, 2), "n1", "n1", "n1");
    refuses("n2");
    assertThat(cache.leader()).isEmpty();
    assertThat(cache.errors())
        .containsEntry(SEED, "it belongs to another cluster")
        .containsEntry("n2", "connection refused");
  }
}
