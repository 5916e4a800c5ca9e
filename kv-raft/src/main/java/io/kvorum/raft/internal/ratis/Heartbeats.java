// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one timer for the heartbeats of all groups that this node leads. Those of its idle groups go
 * in one message to each other node. It also receives such messages.
 *
 * <p>Any other follower gets a tick, at which its appender sends a heartbeat of its own. So does a
 * follower for which the shared message has failed, or is unanswered at the next tick.
 */
public final class Heartbeats implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);

  private final Followers followers;
  private final Function<UUID, @Nullable RatisGroup> groups;
  private final BiPredicate<AppendEntriesRequestProto, PeerIdentity> guard;
  private final long periodMillis;
  private final Scheduler scheduler;
  private final Set<String> unanswered = ConcurrentHashMap.newKeySet(); // by node
  private final CountDownLatch closing = new CountDownLatch(1);

  /**
   * @param groups the groups of this node, by their ids
   * @param guard whether a heartbeat may reach them
   * @param electionMinMillis how long a follower waits for its leader at the least
   */
  public Heartbeats(
      Followers followers,
      Function<UUID, @Nullable RatisGroup> groups,
      BiPredicate<AppendEntriesRequestProto, PeerIdentity> guard,
      long electionMinMillis,
      Scheduler scheduler) {
    this.followers = followers;
    this.groups = groups;
    this.guard = guard;
    this.scheduler = scheduler;
    this.periodMillis = periodMillis(electionMinMillis);
  }

  /** The time between two ticks. */
  static long periodMillis(long electionMinMillis) {
    return Math.max(1, electionMinMillis / 3);
  }

  /**
   * Starts to send; call once.
   *
   * @param links ask another node
   */
  public void start(String node, Peers links) {
    // A thread of its own: no slow task of another timer may cost a leadership.
    scheduler.start("kvorum-" + node + "-heartbeats", () -> run(links));
  }

  private void run(Peers links) {
    try {
      // A failed node falls silent, so that the others elect a leader even if Ratis cannot close.
      while (!closing.await(periodMillis, TimeUnit.MILLISECONDS) && !scheduler.hasFailed()) {
        try {
          followers.byReplica().forEach((replica, all) -> send(all, links, replica));
        } catch (RuntimeException | Error e) {
          scheduler.report(e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void send(List<Followers.Follower> all, Peers links, String replica) {
    List<Followers.Follower> idle = new ArrayList<>();
    List<ByteString> beats = new ArrayList<>();
    boolean shares = all.size() > 1 && !unanswered.contains(replica);
    for (Followers.Follower follower : all) {
      AppendEntriesRequestProto beat = shares ? heartbeatOf(follower) : null;
      if (beat == null) {
        follower.tick();
      } else {
        idle.add(follower);
        beats.add(beat.toByteString());
      }
    }
    if (beats.isEmpty()) {
      return;
    }
    var call = links.call(replica, new PeerRequest.Heartbeats(beats));
    unanswered.add(replica);
    scheduler.watch(
        call.whenComplete((response, failure) -> unanswered.remove(replica))
            .thenAccept(response -> {
              List<ByteString> replies =
                  response.answer().map(PeerAnswer.Heartbeats::replies).orElse(List.of());
              for (int i = 0; i < idle.size(); i++) {
                answered(
                    idle.get(i), replies.size() == idle.size() ? replies.get(i) : ByteString.EMPTY);
              }
            }));
  }

  /* A group may lose its leadership, or close, while it is asked. */
  private static @Nullable AppendEntriesRequestProto heartbeatOf(Followers.Follower follower) {
    try {
      return follower.heartbeat();
    } catch (RuntimeException e) {
      Scheduler.SYSTEM.reportStep(e);
      return null;
    }
  }

  private static void answered(Followers.Follower follower, ByteString reply) {
    try {
      if (!reply.isEmpty()) {
        follower.answered(AppendEntriesReplyProto.parseFrom(reply));
        return;
      }
    } catch (InvalidProtocolBufferException e) {
      LOG.debug("a reply to a heartbeat cannot be read", e);
    }
    follower.tick();
  }

  /** Hands heartbeats to the groups of this node. The future never fails. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest.Heartbeats request, PeerIdentity sender) {
    List<CompletableFuture<ByteString>> replies = new ArrayList<>();
    for (ByteString beat : request.beats()) {
      replies.add(
          Ticker.SYSTEM
              .completeOnTimeout(
                  reply(beat, sender).thenApply(AppendEntriesReplyProto::toByteString),
                  ByteString.EMPTY,
                  periodMillis,
                  TimeUnit.MILLISECONDS)
              .exceptionally(e -> ByteString.EMPTY));
    }
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenApply(nothing -> replies.stream().map(Blocking::join).toList())
        .thenApply(PeerAnswer.Heartbeats::new);
  }

  private CompletableFuture<AppendEntriesReplyProto> reply(ByteString beat, PeerIdentity sender) {
    try {
      AppendEntriesRequestProto append = AppendEntriesRequestProto.parseFrom(beat);
      ByteString id = append.getServerRequest().getRaftGroupId().getId();
      RatisGroup group = groups.apply(RaftGroupId.valueOf(id).getUuid());
      if (group == null || append.getEntriesCount() > 0 || !guard.test(append, sender)) {
        throw new IOException(
            "rejected a message on the heartbeat connection: it is not a heartbeat from a"
                + " group member");
      }
      return group.hear(append);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void close() {
    closing.countDown();
  }
}
