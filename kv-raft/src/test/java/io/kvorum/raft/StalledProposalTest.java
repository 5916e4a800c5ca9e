// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Mutation;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A thread stalls when Ratis has appended its entry, and has not noted yet who waits for it. */
@Timeout(120)
@Tag("slow")
final class StalledProposalTest {

  private static final byte[] KEY = {1};

  @Test
  void itsEntryIsAnsweredThoughTheFollowersHaveConfirmedItMeanwhile(@TempDir Path folder)
      throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      List<KvNode> all = new ArrayList<>();
      for (int i = 1; i <= 3; i++) {
        all.add(
            nodes.start(
                nodes
                    .described(i)
                    .group(nodes.members(3))
                    .electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4))));
      }
      var _ = all.get(0).kv().put(KEY, KEY);
      KvNode leader = all.get(Integer.parseInt(all.get(0).awaitLeader(PATIENCE).substring(1)) - 1);
      // A network thread proposes the level. It would wait for the monitor below, with all nodes.
      await().atMost(PATIENCE).until(() -> leader.featureLevel() == FeatureLevel.NEWEST);
      RaftGroup server = leader.groups().first().server();
      Object waiting = waitingRequests(server);
      long index = server.lastIndex() + 1;
      CompletableFuture<Void> appends = new CompletableFuture<>();
      CompletableFuture<Void> isLocked = new CompletableFuture<>();
      ProposalGate command =
          new ProposalGate() {
            @Override
            public ByteString getContent() {
              return Commands.write(List.of(Mutation.put(KEY, KEY)));
            }

            @Override
            public void pass() {
              appends.complete(null);
              isLocked.join();
            }
          };

      CompletableFuture<Reply> reply =
          CompletableFuture.completedFuture(command)
              .thenComposeAsync(server::propose, task -> new Thread(task).start());
      appends.get();
      synchronized (waiting) {
        isLocked.complete(null);
        await()
            .atMost(PATIENCE)
            .during(Duration.ofMillis(300))
            .until(() ->
                server.others().stream()
                    .allMatch(other -> server.progress(other).orElseThrow().matchIndex() >= index));
      }

      assertThat(reply).succeedsWithin(Duration.ofSeconds(20));
    }
  }

  private static Object waitingRequests(RaftGroup server) throws ReflectiveOperationException {
    Object office =
        ((AtomicReference<?>) valueOf(valueOf(valueOf(server, "division"), "role"), "leaderState"))
            .get();
    return valueOf(valueOf(Objects.requireNonNull(office), "pendingRequests"), "pendingRequests");
  }

  private static Object valueOf(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
