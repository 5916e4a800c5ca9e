// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.replica;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.LogDigests;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.raft.internal.blob.NodeBlobs;
import io.kvorum.raft.internal.health.Health;
import io.kvorum.raft.internal.member.Handshake;
import io.kvorum.raft.internal.member.Identities;
import io.kvorum.raft.internal.ratis.GroupServer;
import io.kvorum.raft.internal.read.NotConfirmedException;
import io.kvorum.raft.internal.read.ReadIndexes;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.PeerGrammar;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.rpc.Refusal;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.submit.NotLeaderHereException;
import io.kvorum.raft.internal.submit.Submitter;
import io.kvorum.raft.internal.tls.PeerIdentity;
import io.kvorum.raft.internal.tool.RemoteCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** Answers other replicas. Never blocks; its futures never fail. */
final class PeerService {

  private static final long LONGEST_TIMEOUT_MILLIS = 3_600_000;

  private final GroupServer server;
  private final Submitter submitter;
  private final ReadIndexes reads;
  private final Leadership leadership;
  private final LogDigests digests;
  private final Membership membership;
  private final Handshake handshake;
  private final Identities identities;
  private final RemoteCalls remoteCalls;
  private final WriteBarrier pauses;
  private final NodeBlobs parts;
  private final GroupBlobs groupParts;
  private final Health health;

  PeerService(
      GroupServer server,
      Submitter submitter,
      ReadIndexes reads,
      Leadership leadership,
      Membership membership,
      Handshake handshake,
      Identities identities,
      LogDigests digests,
      RemoteCalls remoteCalls,
      WriteBarrier pauses,
      NodeBlobs parts,
      GroupBlobs groupParts,
      Health health) {
    this.server = server;
    this.submitter = submitter;
    this.reads = reads;
    this.leadership = leadership;
    this.digests = digests;
    this.membership = membership;
    this.handshake = handshake;
    this.identities = identities;
    this.remoteCalls = remoteCalls;
    this.pauses = pauses;
    this.parts = parts;
    this.groupParts = groupParts;
    this.health = health;
  }

  CompletableFuture<ByteString> answer(ByteString message, PeerIdentity sender) {
    CompletableFuture<PeerAnswer> answer;
    try {
      PeerRequest request = PeerGrammar.decodeRequest(message);
      Optional<String> denial = identities.denial(request, sender);
      if (denial.isPresent()) {
        answer =
            CompletableFuture.completedFuture(
                new PeerAnswer.Refused(Refusal.UNAVAILABLE, denial.get()));
      } else if (request instanceof PeerRequest.TermProbe probe) {
        answer = CompletableFuture.completedFuture(term(probe.asker()));
      } else if (request instanceof PeerRequest.Greeting greeting) {
        answer =
            CompletableFuture.completedFuture(
                identities.isOutsider(greeting, sender)
                    ? handshake.answerOutsider()
                    : handshake.answer(greeting));
      } else if (request instanceof PeerRequest.Clock) {
        answer =
            CompletableFuture.completedFuture(
                new PeerAnswer.Clock(handshake.ownMillis(), FeatureLevel.NEWEST));
      } else if (request instanceof PeerRequest.Digest digest) {
        OptionalLong known = digests.of(digest.window());
        answer =
            CompletableFuture.completedFuture(
                known.isPresent()
                    ? new PeerAnswer.Digest(known.getAsLong())
                    : new PeerAnswer.Refused(
                        Refusal.UNAVAILABLE, "this part of the log was not applied here"));
      } else if (request instanceof PeerRequest.AskCondition) {
        answer = CompletableFuture.completedFuture(health.condition());
      } else if (request instanceof PeerRequest.AskMembers) {
        answer =
            CompletableFuture.completedFuture(
                new PeerAnswer.Members(
                    server.group(),
                    server.self(),
                    FeatureLevel.NEWEST,
                    membership.roster().seen()));
      } else if (request instanceof PeerRequest.AddMember
          || request instanceof PeerRequest.RemoveMember) {
        answer = membership.changeHere(request).thenApply(nothing -> new PeerAnswer.Done());
      } else if (request instanceof PeerRequest.Pause || request instanceof PeerRequest.Resume) {
        answer = pauses.answer(request);
      } else if (request instanceof PeerRequest.Turn turn) {
        answer = submitter.turns().answer(turn);
      } else if (request instanceof PeerRequest.StoreBlob store) {
        answer = parts.answer(store);
      } else if (request instanceof PeerRequest.FetchBlob fetch) {
        answer = parts.answer(fetch);
      } else if (request instanceof PeerRequest.HoldsBlobs holds) {
        answer = groupParts.answer(holds);
      } else if (request instanceof PeerRequest.Call call) {
        answer = remoteCalls.answer(call.content()).thenApply(PeerAnswer.Result::new);
      } else if (request instanceof PeerRequest.ReadIndex read) {
        answer =
            reads
                .findFor(read, deadline(read.timeoutMillis()))
                .thenApply(
                    index -> {
                      server.tellCommitIndex(read.asker());
                      return new PeerAnswer.Index(index);
                    });
      } else if (request instanceof PeerRequest.Transfer transfer) {
        answer =
            leadership
                .transferHere(transfer.to(), deadline(transfer.timeoutMillis()))
                .thenApply(nothing -> new PeerAnswer.Done());
      } else {
        PeerRequest.Submit submit = (PeerRequest.Submit) request;
        answer =
            submitter
                .submitHere(submit.command(), deadline(submit.timeoutMillis()))
                .thenApply(reply -> new PeerAnswer.Applied(Replies.encode(reply)));
      }
    } catch (IOException | RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer.exceptionally(PeerService::refusal).thenApply(PeerGrammar::encode);
  }

  /* The promise first: one of an earlier term comes with a later term, and counts for nothing. */
  private PeerAnswer term(String asker) {
    long promise = server.supportMillis(asker);
    return handshake.term(promise);
  }

  private static Deadline deadline(long millis) {
    return Deadline.after(Duration.ofMillis(Math.max(1, Math.min(millis, LONGEST_TIMEOUT_MILLIS))));
  }

  private static PeerAnswer refusal(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    return new PeerAnswer.Refused(kind(cause), String.valueOf(cause.getMessage()));
  }

  private static Refusal kind(@Nullable Throwable cause) {
    if (cause instanceof NotLeaderHereException || cause instanceof NotConfirmedException) {
      return Refusal.NOT_LEADER;
    } else if (cause instanceof OverloadedException) {
      return Refusal.OVERLOADED;
    } else if (cause instanceof DiskFullException) {
      return Refusal.DISK_FULL;
    } else if (cause instanceof UnavailableException) {
      return Refusal.UNAVAILABLE;
    } else if (cause instanceof InvalidArgumentException || cause instanceof IOException) {
      return Refusal.INVALID;
    } else if (cause instanceof StoreFailedException) {
      return Refusal.STOPPED;
    }
    // An OutcomeUnknownException, or something unforeseen: promise nothing.
    return Refusal.OUTCOME_UNKNOWN;
  }
}
