// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.ReadIndexes;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.rpc.ScriptedNetwork;
import io.kvorum.raft.internal.node.membership.Leadership;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The leader a closes. It chooses b, and the test decides what happens while b prepares. */
class HandOverBeforeCloseTest {

  private static final Set<String> OTHERS = Set.of("b", "c", "d", "e");

  enum Trouble {
    CLOSES,
    IS_GONE,
    IS_SILENT
  }

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final Map<String, Trouble> troubles = new HashMap<>();
  private final CompletableFuture<Boolean> prepared = new CompletableFuture<>();
  private final List<Object> transfers = new ArrayList<>();
  private final CompletableFuture<?> handOver = leadership().handOverBeforeClose();

  @Test
  void thePreparedSuccessorTakesOver() {
    assertThat(transfers).isEmpty();
    troubles.put("c", Trouble.IS_SILENT);
    prepared.complete(true);

    assertThat(transfers).containsExactly("b");
  }

  @ParameterizedTest
  @EnumSource
  void aSuccessorThatStopsMeanwhileIsReplaced(Trouble trouble) {
    troubles.put("b", trouble);
    prepared.complete(true);
    clock.advance(Duration.ofSeconds(1));

    assertThat(transfers).containsExactly("c");
  }

  @Test
  void itEndsInTimeIfEachStepTakesAllOfItsOwn() {
    OTHERS.forEach(peer -> troubles.put(peer, Trouble.IS_SILENT));
    clock.advance(Leadership.BEFORE_CLOSE);

    assertThat(transfers).hasSize(1);
    assertThat(handOver).isDone();
  }

  private CompletableFuture<PeerAnswer> answer(String peer, PeerRequest request) {
    Trouble trouble = troubles.get(peer);
    if (trouble == Trouble.IS_GONE) {
      return CompletableFuture.failedFuture(new ConnectException("refused"));
    } else if (trouble == Trouble.IS_SILENT) {
      return new CompletableFuture<>();
    } else if (request instanceof PeerRequest.PrepareHandOver) {
      return prepared.thenApply(done -> new PeerAnswer.Done());
    }
    NodeStatusProto.Builder status = NodeStatusProto.newBuilder();
    if (trouble == Trouble.CLOSES) {
      status.setBehind("the replica is closed");
    }
    return CompletableFuture.completedFuture(
        request instanceof PeerRequest.AskNodeStatus
            ? new PeerAnswer.NodeStatus(status.build())
            : new PeerAnswer.Done());
  }

  @SuppressWarnings("NullAway") // a hand-over needs only these parts of the state
  private Leadership leadership() {
    RaftGroup server = leader();
    PeerLinks links = new ScriptedNetwork(clock, this::answer).links("a", OTHERS);
    AppliedWaiters applied = new AppliedWaiters(LogPosition.NONE, 0);
    InMemoryMvccStore store = InMemoryMvccStore.create(StoreOptions.defaults());
    ReplicaState state =
        new ReplicaState(store, null, applied, null, null, null, null, null, scheduler);
    return new Leadership(
        server,
        links,
        new ReadIndexes(server, links, scheduler, asker -> OptionalLong.empty()),
        applied,
        new ClosedTimestamps(server, state, (request, deadline) -> new CompletableFuture<>())
            ::handOver,
        scheduler);
  }

  private RaftGroup leader() {
    return (RaftGroup)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftGroup.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "self" -> "a";
                  case "others" -> OTHERS;
                  case "isElected" -> true;
                  case "term" -> 7L;
                  case "entriesBehind" -> 0L;
                  case "silentSince" -> Set.of();
                  case "electionMinMillis", "electionMaxMillis" -> 1_000;
                  case "transferLeadership" -> {
                    transfers.add(arguments[0]);
                    yield CompletableFuture.completedFuture(null);
                  }
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
