// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One message for all quiet groups of a node. That leaders stay with it, tests of groups show. */
class HeartbeatsTest {

  private static final int ELECTION_MILLIS = 30;

  private record Sent(String node, PeerRequest request) {}

  private final Followers followers = new Followers();
  private final BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
  private final CompletableFuture<PeerAnswer> answer = new CompletableFuture<>();
  private final Heartbeats heartbeats =
      new Heartbeats(
          followers, id -> null, (append, sender) -> true, ELECTION_MILLIS, Scheduler.SYSTEM);

  /* Of a group that may have nothing to say but that its leader lives. */
  private static final class Follower implements Followers.Follower {

    final AppendEntriesRequestProto beat;
    final boolean isQuiet;
    final BlockingQueue<Long> commits = new LinkedBlockingQueue<>();

    final AtomicInteger ticks = new AtomicInteger();
    volatile boolean isClosed;

    Follower(int term) {
      beat = AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).build();
      isQuiet = term != 0;
    }

    @Override
    public void abandon() {}

    @Override
    public long matchIndex() {
      return 0;
    }

    @Override
    public long silentMillis() {
      return 0;
    }

    @Override
    public @Nullable String problem() {
      return null;
    }

    @Override
    public @Nullable AppendEntriesRequestProto heartbeat() {

      if (isClosed) {
        throw new IllegalStateException("the log is closed");
      }
      return isQuiet ? beat : null;
    }

    @Override
    public void notifyLogAppender() {}

    @Override
    public void triggerHeartbeat() {}

    @Override
    public void tick() {
      ticks.incrementAndGet();
    }

    @Override
    public void answered(AppendEntriesReplyProto reply) {
      commits.add(reply.getFollowerCommit());
    }
  }

  private Follower follower(String node, int term) {
    Follower follower = new Follower(term);
    followers.begin(UUID.randomUUID(), node, follower);
    return follower;
  }

  private static ByteString reply(int commit) {
    return AppendEntriesReplyProto.newBuilder().setFollowerCommit(commit).build().toByteString();
  }

  @AfterEach
  void close() {
    heartbeats.close();
  }

  @Test
  void theQuietGroupsOfANodeGetOneMessageAndEachItsOwnReply() throws Exception {
    List<Follower> quiet = List.of(follower("n2", 1), follower("n2", 2), follower("n2", 3));
    Follower busy = follower("n2", 0);
    Follower alone = follower("n3", 4);
    heartbeats.start(
        "n1",
        (node, request) -> {
          sent.add(new Sent(node, request));
          return answer;
        });
    Sent first = sent.poll(10, TimeUnit.SECONDS);

    assertThat(first.node()).isEqualTo("n2");

    List<ByteString> beats = ((PeerRequest.Heartbeats) first.request()).beats();
    assertThat(beats)
        .containsExactlyInAnyOrderElementsOf(
            quiet.stream().map(f -> f.beat.toByteString()).toList());

    // The second group has not answered in time.
    answer.complete(new PeerAnswer.Heartbeats(List.of(reply(7), ByteString.EMPTY, reply(9))));
    List<Integer> expected = List.of(7, 0, 9);
    for (int i = 0; i < beats.size(); i++) {
      ByteString beat = beats.get(i);
      Follower asked =
          quiet.stream().filter(f -> f.beat.toByteString().equals(beat)).findFirst().orElseThrow();
      if (expected.get(i) == 0) {
        assertThat(asked.commits).isEmpty();
      } else {
        assertThat(asked.commits.poll(10, TimeUnit.SECONDS)).isEqualTo((long) expected.get(i));
      }
    }
    for (int i = 0; i < 2; i++) { // so a whole round has passed
      assertThat(sent.poll(10, TimeUnit.SECONDS).node()).isEqualTo("n2");
    }
    assertThat(busy.commits).isEmpty();

    assertThat(alone.commits).isEmpty();
    assertThat(List.of(busy, alone)).allMatch(follower -> follower.ticks.get() > 0);
  }

  @Test
  void whileAMessageIsUnansweredEachGroupSendsItsOwn() {
    List<Follower> quiet = List.of(follower("n2", 1), follower("n2", 2));
    heartbeats.start(
        "n1",
        (node, request) -> {
          sent.add(new Sent(node, request));
          return answer;
        });

    await().until(() -> quiet.stream().allMatch(follower -> follower.ticks.get() > 1));
    assertThat(sent).hasSize(1);

    answer.complete(new PeerAnswer.Heartbeats(List.of(reply(1), reply(1))));
    await().until(() -> sent.size() > 1);
  }

  /** An old release refuses the message; a broken one might answer for fewer groups. */
  @Test
  void anAnswerOfAnotherKindCountsForNobody() throws Exception {
    List<Follower> quiet = List.of(follower("n2", 1), follower("n2", 2));
    heartbeats.start(
        "n1",
        (node, request) -> {
          sent.add(new Sent(node, request));
          return CompletableFuture.completedFuture(
              new PeerAnswer.Heartbeats(List.of(reply(sent.size()))));
        });
    for (int i = 0; i < 3; i++) {
      assertThat(sent.poll(10, TimeUnit.SECONDS)).isNotNull();
    }
    assertThat(quiet).allSatisfy(follower -> assertThat(follower.commits).isEmpty());
    assertThat(quiet).as("each sends its own").allMatch(follower -> follower.ticks.get() > 0);
  }

  @Test
  void aGroupThatClosesWhileItIsAskedHoldsUpNoOther() throws Exception {
    Follower quiet = follower("n2", 1);
    Follower closing = follower("n2", 2);
    closing.isClosed = true;
    heartbeats.start(
        "n1",
        (node, request) ->
            CompletableFuture.completedFuture(new PeerAnswer.Heartbeats(List.of(reply(1)))));

    assertThat(quiet.commits.poll(10, TimeUnit.SECONDS)).isNotNull();
    assertThat(closing.commits).isEmpty();
  }

  @Test
  void whatIsNoHeartbeatOfAGroupHereHasNoReply() throws IOException {
    ByteString unknown = AppendEntriesRequestProto.getDefaultInstance().toByteString();
    ByteString entries =
        AppendEntriesRequestProto.newBuilder()
            .addEntries(LogEntryProto.getDefaultInstance())
            .build()
            .toByteString();
    ByteString none = ByteString.copyFromUtf8("x");
    PeerRequest.Heartbeats message = new PeerRequest.Heartbeats(List.of(unknown, entries, none));

    PeerAnswer answered = heartbeats.answer(message, PeerIdentity.TRUSTED).join();

    ByteString no = ByteString.EMPTY;
    assertThat(answered).isEqualTo(new PeerAnswer.Heartbeats(List.of(no, no, no)));
  }
}
