// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.wire.Message;
import io.kvorum.testkit.wire.Network;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A connection breaks when a follower has an entry, and its answer is on the way. */
@Tag("slow")
@Timeout(120)
final class LostAnswerTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] KEY = {1};

  @TempDir Path folder;

  private final List<Integer> ports = FreePorts.choose(2);
  private final AtomicBoolean losesAnswers = new AtomicBoolean(true);
  private final CompletableFuture<Message> lost = new CompletableFuture<>();
  private final Network network =
      new Network(message -> {
        boolean isLost =
            losesAnswers.get()
                && message.body() instanceof AppendEntriesReplyProto reply
                && reply.getMatchIndex() >= 0;
        if (isLost) {
          lost.complete(message);
        }
        return () -> !isLost;
      });

  /** No write can come behind the first entry of a term: the leader is not ready before. */
  @Test
  void theFirstEntryOfALeaderCommits() throws Exception {
    try (KvNode n1 = start("n1");
        KvNode n2 = start("n2")) {
      Message answer = lost.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      losesAnswers.set(false);
      network.reset(answer.connection()::equals);

      await().atMost(PATIENCE).until(() -> n1.ready().isYes() && n2.ready().isYes());
      var _ = n1.kv().put(KEY, KEY);
      assertThat(n2.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  private KvNode start(String id) {
    String group = "n1=127.0.0.1:" + ports.get(0) + ",n2=127.0.0.1:" + ports.get(1);
    return network
        .connect(id, KvNode.builder().dataDir(folder.resolve(id)).peer(id).group(group))
        .start();
  }
}
