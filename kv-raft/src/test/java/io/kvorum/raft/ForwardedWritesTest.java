// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.FaultyRoute.Fault;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Writes that share a message, at real nodes. */
@Timeout(120)
@Tag("slow")
@Tag("gate")
final class ForwardedWritesTest {

  private static final int WRITES = 250;

  @TempDir Path dir;
  private ThreeNodes nodes;

  @BeforeEach
  void describe() throws IOException {
    nodes = new ThreeNodes(dir);
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  @Test
  void theLeaderProposesThemInOneEntryAndRefusesOneAlone() {
    KvNode node = leader(nodes.described(1));

    List<Reply> replies = ask(List.of(put(1), put(2), put(3))).stream().map(this::reply).toList();
    for (int i = 0; i < 3; i++) {
      assertThat(replies.get(i).position()).isEqualTo(replies.get(0).position());
      assertThat(replies.get(i).outcomes()).containsExactly(committed(node, i + 1));
    }

    List<PeerAnswer> answers = ask(List.of(put(4), ByteString.copyFromUtf8("no command"), put(5)));
    assertThat(reply(answers.get(0)).outcomes()).containsExactly(committed(node, 4));
    assertThat(answers.get(1)).isInstanceOf(PeerAnswer.Refused.class);
    assertThat(reply(answers.get(2)).outcomes()).containsExactly(committed(node, 5));
  }

  @Test
  void theLeaderCountsEachAsInFlight() {
    KvNode node = leader(nodes.described(1).maxInFlight(2, 64 << 20));

    List<PeerAnswer> answers = ask(List.of(put(1), put(2), put(3)));

    assertThat(reply(answers.get(1)).outcomes()).containsExactly(committed(node, 2));
    assertThat(((PeerAnswer.Refused) answers.get(2)).type()).isEqualTo(StatusProto.Type.OVERLOADED);
    assertThat(node.kv().get(key(3))).isNull();
  }

  @Test
  void aMessageWithTooManyIsRefused() {
    KvNode node = leader(nodes.described(1));

    PeerAnswer answer = answer(Collections.nCopies(PeerRequest.SubmitAll.MOST + 1, put(1)));

    assertThat(((PeerAnswer.Refused) answer).type()).isEqualTo(StatusProto.Type.INVALID_ARGUMENT);
    assertThat(node.kv().get(key(1))).isNull();
  }

  @Test
  void eachWriteOfAFollowerOrAClientTakesEffectOnceThoughAnswersAreLost() {
    FaultyRoute route = new FaultyRoute();
    KvNode leader = nodes.start(1, 2);
    KvNode follower =
        nodes.start(((NodeBuilder) nodes.described(2)).route(route).group(nodes.members(2)));
    leader.transferLeadership("n1", PATIENCE);
    await().atMost(PATIENCE).until(() -> follower.featureLevel() == FeatureLevel.NEWEST);
    route.next(WRITES / 2, Fault.ANSWER_LOST);

    putsTakeEffectOnce(follower.kv(), 0, leader);
    assertThat(route.left()).isZero();
    try (KvorumClient client =
        KvorumClient.builder().seeds(nodes.address(2)).requestTimeout(PATIENCE).start()) {
      putsTakeEffectOnce(client.kv(), WRITES, leader);
    }
  }

  private static void putsTakeEffectOnce(ReplicatedKv kv, int first, KvNode leader) {
    List<CompletableFuture<Commit>> puts =
        IntStream.range(first, first + WRITES).mapToObj(i -> kv.putAsync(key(i), key(i))).toList();
    for (int i = 0; i < WRITES; i++) {
      long ts = puts.get(i).join().timestamp();
      assertThat(Versions.of(leader.store(), key(first + i))).containsExactly(ts);
    }
  }

  private KvNode leader(KvNode.Builder described) {
    KvNode node = nodes.start(described.group(nodes.members(1)));
    await().atMost(PATIENCE).until(() -> node.featureLevel() == FeatureLevel.NEWEST);
    node.kv().put(key(0), key(0));
    return node;
  }

  private List<PeerAnswer> ask(List<ByteString> commands) {
    return ((PeerAnswer.Answers) answer(commands)).each();
  }

  private PeerAnswer answer(List<ByteString> commands) {
    String address = nodes.address(1);
    try (PeerLinks links =
        PeerLinks.to(address, null, new GrpcNetwork(Dialling.PLAIN), 1 << 20, PATIENCE)) {
      return links
          .ask(address, new PeerRequest.SubmitAll(commands, PATIENCE.toMillis(), false, "", 0))
          .join();
    }
  }

  private Reply reply(PeerAnswer answer) {
    return Replies.decode(((PeerAnswer.Applied) answer).reply());
  }

  private static Outcome committed(KvNode node, int key) {
    return new Outcome.Committed(Versions.of(node.store(), key(key)).get(0));
  }

  private static ByteString put(int key) {
    return Commands.write(List.of(Mutation.put(key(key), key(key))));
  }

  private static byte[] key(int number) {
    return new byte[] {'k', (byte) (number >> 8), (byte) number};
  }
}
