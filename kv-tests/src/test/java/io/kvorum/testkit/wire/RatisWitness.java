// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.wire;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.testkit.witness.Witness;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** Shows the messages of real nodes to one {@link Witness} for each group. Thread-safe. */
public final class RatisWitness {

  private final Consumer<String> broken;
  private final Map<String, Witness> groups = new HashMap<>(); // guarded by this

  /**
   * @param broken is told each violation, with its rule first
   */
  public RatisWitness(Consumer<String> broken) {
    this.broken = broken;
  }

  public synchronized void hears(Message message) {
    switch (message.body()) {
      case AppendEntriesRequestProto append -> hears(append);
      case PeerRequest.Heartbeats all -> all.beats().forEach(beat -> hears(parse(beat)));
      case InstallSnapshotRequestProto part ->
          of(part.getServerRequest())
              .sendsCheckpoint(
                  message.from(),
                  message.to(),
                  part.getLeaderTerm(),
                  position(part.getSnapshotChunk().getTermIndex()));
      case RequestVoteRequestProto vote when !vote.getPreVote() ->
          of(vote.getServerRequest())
              .asks(
                  message.from(), vote.getCandidateTerm(), position(vote.getCandidateLastEntry()));
      case RequestVoteReplyProto reply
          when reply.getServerReply().getSuccess()
              && message.request() instanceof RequestVoteRequestProto vote
              && !vote.getPreVote() ->
          of(vote.getServerRequest())
              .grants(
                  message.from(),
                  message.to(),
                  vote.getCandidateTerm(),
                  position(vote.getCandidateLastEntry()));
      case AppendEntriesReplyProto reply
          when message.request() instanceof AppendEntriesRequestProto append ->
          answers(message.from(), append, reply);
      default -> {}
    }
  }

  private void hears(AppendEntriesRequestProto append) {
    RaftRpcRequestProto header = append.getServerRequest();
    of(header)
        .sends(
            header.getRequestorId().toStringUtf8(),
            header.getReplyId().toStringUtf8(),
            append.getLeaderTerm(),
            append.hasPreviousLog() ? position(append.getPreviousLog()) : LogPosition.NONE,
            append.getEntriesList(),
            append.getLeaderCommit());
  }

  private void answers(
      String follower, AppendEntriesRequestProto append, AppendEntriesReplyProto reply) {
    if (reply.getResult() == AppendResult.SUCCESS) {
      Witness witness = of(append.getServerRequest());
      if (append.getEntriesCount() > 0) {
        LogEntryProto last = append.getEntriesList().getLast();
        witness.confirms(
            follower, append.getLeaderTerm(), new LogPosition(last.getTerm(), last.getIndex()));
      }
      witness.commits(follower, append.getLeaderTerm(), reply.getFollowerCommit());
    }
  }

  /** Asks the witness of each group. */
  public synchronized <T> List<T> ask(Function<Witness, T> question) {
    return groups.values().stream().map(question).toList();
  }

  private Witness of(RaftRpcRequestProto header) {
    return groups.computeIfAbsent(
        groupOf(header),
        group -> new Witness((rule, facts) -> broken.accept(rule + " in " + group + ": " + facts)));
  }

  /** The name of a message's group in Ratis's log. */
  public static String groupOf(RaftRpcRequestProto header) {
    return RaftGroupId.valueOf(header.getRaftGroupId().getId()).toString();
  }

  public static LogPosition position(TermIndexProto entry) {
    return new LogPosition(entry.getTerm(), entry.getIndex());
  }

  private static AppendEntriesRequestProto parse(ByteString beat) {
    try {
      return AppendEntriesRequestProto.parseFrom(beat);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }
}
