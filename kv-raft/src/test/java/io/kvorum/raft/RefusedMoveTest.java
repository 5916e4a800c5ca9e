// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.rules.ShortTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys are on the way from group a to group b, which takes nothing any more from some step on. */
@Timeout(120)
@Tag("slow")
final class RefusedMoveTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final String NONE = "none";
  private static final KeyRange MOVED = KeyRange.of(bytes("m"), bytes("q"));
  private static final KeyRange OTHERS = KeyRange.of(bytes("d"), bytes("f"));

  @TempDir Path dir;

  private final List<Way> ways = new CopyOnWriteArrayList<>(); // of the first group, a, b, and c
  private volatile String last = NONE;
  private volatile boolean isCarriedOut;
  private volatile boolean refuses;
  private KvNode node;
  private ReplicatedKv kv;

  /** The way into the log of a group. */
  private final class Way implements LeaderRoute {

    private final LeaderRoute real;

    Way(LeaderRoute real) {
      this.real = real;
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate command) {
      boolean isLast =
          !refuses
              && Commands.decode(command.getContent()).requests().stream()
                  .anyMatch(request -> name(request).equals(last));
      refuses |= isLast;
      if (!refuses || ways.indexOf(this) != 2) {
        return real.propose(command);
      }
      return isLast && isCarriedOut
          ? real.propose(command)
              .thenCompose(done -> CompletableFuture.failedFuture(new IOException("lost")))
          : CompletableFuture.failedFuture(new ResourceUnavailableException("b takes nothing"));
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      return real.ask(peer, request);
    }

    @Override
    public String self() {
      return real.self();
    }

    @Override
    public Optional<String> leader() {
      return real.leader();
    }

    @Override
    public boolean isElected() {
      return real.isElected();
    }

    @Override
    public UnreachableVoters absence() {
      return real.absence();
    }
  }

  private static String name(Request request) {
    if (request instanceof Request.Once once) {
      return name(once.request());
    }
    return request instanceof Request.HandOver step
        ? step.step().name()
        : request instanceof Request.Received ? "the copy" : "another request";
  }

  @BeforeEach
  void start() {
    NodeBuilder builder = (NodeBuilder) KvNode.builder().dataDir(dir);
    node =
        builder
            .route(real -> {
              Way way = new Way(real);
              ways.add(way);
              return way;
            })
            .start();
    for (String group : List.of("a", "b", "c")) {
      String members = node.id() + "=" + node.members().values().iterator().next().address();
      var _ = node.groups().add(group, members).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all("a").from(bytes("x"), "b").from(bytes("y"), "c"));
    kv = node.groups().sharded();
    kv.put(bytes("e"), bytes("1"));
    kv.put(bytes("n"), bytes("1"));
    kv.put(bytes("o"), bytes("1"));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  /* The first attempt comes to the step, and those after it not so far. */
  private void tryToMove(String refusedFrom) {
    last = refusedFrom;
    assertThat(
            ShortTimeout.failure(
                timeout -> node.groups().move(MOVED, "b", timeout),
                thrown -> refuses || !node.groups().underWay().isEmpty()))
        .isInstanceOf(UnavailableException.class);
    Awaitility.await()
        .atMost(PATIENCE)
        .until(() -> node.groups().underWay().contains("b takes nothing"));
  }

  private void accept() {
    last = NONE;
    refuses = false;
  }

  @ParameterizedTest
  @ValueSource(strings = {"RECEIVE", "the copy", "CLOSE", "GIVE", "TAKE"})
  void theKeysStayAndOthersMove(String step) {
    tryToMove(step);
    kv.put(bytes("n"), bytes("2"));
    kv.delete(bytes("o"));
    node.groups().move(OTHERS, "c", PATIENCE);
    assertThat(kv.get(bytes("e"))).isEqualTo(bytes("1"));
    assertThat(node.groups().underWay()).startsWith("keys are moving to b");

    accept();
    node.groups().move(MOVED, "b", PATIENCE);
    assertThat(holder("n")).isEqualTo("b");
    assertThat(kv.get(bytes("n"))).isEqualTo(bytes("2"));
    assertThat(kv.get(bytes("o"))).isNull();
  }

  @Test
  @Tag("gate")
  void aCopyThatWasCalledOffIsNeverRead() {
    tryToMove("GIVE");
    node.groups().move(MOVED, "a", PATIENCE);
    assertThat(node.groups().underWay()).isEmpty();
    kv.put(bytes("n"), bytes("2"));
    assertThat(node.groups().get("b").kv().scan(MOVED, 9)).as("the copy").hasSize(2);

    accept();
    assertThat(holder("n")).isEqualTo("a");
    assertThat(kv.get(bytes("n"))).isEqualTo(bytes("2"));
    Awaitility.await("the copy is deleted")
        .atMost(PATIENCE)
        .until(() -> node.groups().get("b").kv().scan(MOVED, 9).isEmpty());
    node.groups().move(MOVED, "b", PATIENCE);
    assertThat(kv.get(bytes("n"))).isEqualTo(bytes("2"));
  }

  @Test
  @Tag("gate")
  void whatWasTakenIsFoundThere() {
    isCarriedOut = true;
    last = "TAKE";
    node.groups().move(MOVED, "b", PATIENCE);
    assertThat(refuses).isTrue();

    accept();
    kv.put(bytes("n"), bytes("2"));
    assertThat(holder("n")).isEqualTo("b");
    assertThat(kv.get(bytes("o"))).isEqualTo(bytes("1"));
  }

  private String holder(String key) {
    return node.groups().routes().orElseThrow().groupOf(bytes(key));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
