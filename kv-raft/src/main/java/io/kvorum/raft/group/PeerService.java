// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.group;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.LogDigests;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.raft.call.CompletionCause;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.health.Health;
import io.kvorum.raft.member.Greetings;
import io.kvorum.raft.member.Identities;
import io.kvorum.raft.parts.NodeParts;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.peer.PeerGrammar;
import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.peer.Refusal;
import io.kvorum.raft.read.NotConfirmedException;
import io.kvorum.raft.read.ReadIndexes;
import io.kvorum.raft.remote.RemoteCalls;
import io.kvorum.raft.server.GroupServer;
import io.kvorum.raft.submit.NotLeaderHereException;
import io.kvorum.raft.submit.Submitter;
import io.kvorum.raft.tls.Speaker;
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
  private final Greetings greetings;
  private final Identities identities;
  private final RemoteCalls remoteCalls;
  private final Pauses pauses;
  private final NodeParts parts;
  private final GroupParts groupParts;
  private final Health health;

  PeerService(
      GroupServer server,
      Submitter submitter,
      ReadIndexes reads,
      Leadership leadership,
      Membership membership,
      Greetings greetings,
      Identities identities,
      LogDigests digests,
      RemoteCalls remoteCalls,
      Pauses pauses,
      NodeParts parts,
      GroupParts groupParts,
      Health health) {
    this.server = server;
    this.submitter = submitter;
    this.reads = reads;
    this.leadership = leadership;
    this.digests = digests;
    this.membership = membership;
    this.greetings = greetings;
    this.identities = identities;
    this.remoteCalls = remoteCalls;
    this.pauses = pauses;
    this.parts = parts;
    this.groupParts = groupParts;
    this.health = health;
  }

  CompletableFuture<ByteString> answer(ByteString message, Speaker speaker) {
    CompletableFuture<PeerAnswer> answer;
    try {
      PeerRequest request = PeerGrammar.decodeRequest(message);
      Optional<String> objection = identities.objection(request, speaker);
      if (objection.isPresent()) {
        answer =
            CompletableFuture.completedFuture(
                new PeerAnswer.Refused(Refusal.UNAVAILABLE, objection.get()));
      } else if (request instanceof PeerRequest.TermProbe probe) {
        answer = CompletableFuture.completedFuture(term(probe.asker()));
      } else if (request instanceof PeerRequest.Greeting greeting) {
        answer =
            CompletableFuture.completedFuture(
                identities.isOutsider(greeting, speaker)
                    ? greetings.answerOutsider()
                    : greetings.answer(greeting));
      } else if (request instanceof PeerRequest.Clock) {
        answer =
            CompletableFuture.completedFuture(
                new PeerAnswer.Clock(greetings.ownMillis(), FeatureLevel.NEWEST));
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
      } else if (request instanceof PeerRequest.StorePart store) {
        answer = parts.answer(store);
      } else if (request instanceof PeerRequest.FetchPart fetch) {
        answer = parts.answer(fetch);
      } else if (request instanceof PeerRequest.HoldsParts holds) {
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
    return greetings.term(promise);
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
