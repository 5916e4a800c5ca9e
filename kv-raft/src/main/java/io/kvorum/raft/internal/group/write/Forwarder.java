// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A message costs both ends more than a short command does, so commands that
 * come together travel together. While few messages are unanswered a command goes at once. Beyond
 * that, messages keep a distance. The next command or answer sends what has gathered meanwhile; the
 * alarm is for when neither comes, and rings later so that it is seldom needed. To wait for an
 * answer instead would add a round trip where the network or the disk is slow.
 *
 * Callers that are answered together come back together, but one thread after the other. By the
 * distance alone they would split into several messages, and most would then wait for the same entry
 * at the leader. So the commands after such an answer gather until as many have come as were
 * answered. The last one sends them, and only a caller that stays away makes the others wait.
 *
 * A message has one answer, which comes when its slowest command has ended. So the leader gets the
 * shortest timeout of the message for all commands, and every verdict arrives in time. A command
 * that had more time is then tried again. Only commands with similar timeouts share a message, so
 * a hasty caller cannot cut the attempts of a patient one short again and again.
 */
/**
 * Sends the commands that come together to one leader in one message. Only for the owner of the
 * pipeline.
 *
 * <p>Invariants: (1) commands leave in the order in which they were added; (2) a command is taken
 * right before it is sent, and one that was given up is left out; (3) each attempt is told its own
 * end once.
 */
final class Forwarder {

  /** Up to this many unanswered messages, no command waits. */
  static final int UNANSWERED = 2;

  static final long DISTANCE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /** The longest wait for the distance, and the longest time in which commands gather. */
  static final long ALARM_NANOS = 2 * DISTANCE_NANOS;

  /** From this many commands that are answered together, their successors gather. */
  static final int CROWD = 8;

  /** The most bytes of several commands in one message; that many do not wait. */
  static final int BATCH_BYTES = 64 * 1024;

  private final Peers peers;
  private final String leader;
  private final Supplier<String> waiter;
  private final SerialExecutor owner;
  private final Scheduler scheduler;

  private final ArrayDeque<Attempt> waiting = new ArrayDeque<>();
  private long waitingBytes;
  private int due; // so many of the first that wait are to go now
  private int unanswered;
  private long lastSent;
  private int expected; // commands that were answered, and have no successor yet
  private long expectedUntil;
  private boolean hasAlarm;

  /**
   * @param waiter asked for each message, see {@link PeerRequest.Submit}
   */
  Forwarder(
      Peers peers,
      String leader,
      Supplier<String> waiter,
      SerialExecutor owner,
      Scheduler scheduler) {
    this.owner = owner;
    this.waiter = waiter;
    this.peers = peers;
    this.leader = leader;
    this.scheduler = scheduler;
    this.lastSent = scheduler.nanos() - DISTANCE_NANOS;
  }

  /** Sends the command now, or with others in a moment. One that must go alone passes them. */
  void add(Attempt attempt) {
    if (!attempt.write.mayTravelWithOthers()) {
      unanswered++;
      send(List.of(attempt), attempt.timeoutMillis());
      return;
    }
    waiting.add(attempt);
    waitingBytes += attempt.command().mostBytes();
    if (expected > 0 && --expected == 0) {
      due = waiting.size();
    }
    sendDue();
  }

  private void sendDue() {
    while (isDue()) {
      unanswered++;
      lastSent = scheduler.nanos();
      sendFirstThatFit();
    }
  }

  /* False when no command is left, or they wait for more. */
  private boolean isDue() {
    long now = scheduler.nanos();
    endLateGathering(now);
    if ((expected == 0 && (unanswered < UNANSWERED || now - lastSent >= DISTANCE_NANOS))
        || waitingBytes >= BATCH_BYTES
        || waiting.size() >= PeerRequest.SubmitAll.MOST) {
      due = waiting.size();
    }
    if (due == 0 && !waiting.isEmpty() && !hasAlarm) {
      hasAlarm = true;
      long at = expected > 0 ? expectedUntil : lastSent + ALARM_NANOS;
      scheduler.later(at - now, () -> owner.execute(this::alarm));
    }
    return due > 0;
  }

  private void endLateGathering(long now) {
    if (expected > 0 && now - expectedUntil >= 0) {
      expected = 0;
      due = waiting.size();
    }
  }

  private void sendFirstThatFit() {
    List<Attempt> attempts = new ArrayList<>();
    long bytes = 0;
    long shortest = Long.MAX_VALUE;
    long longest = 0;
    while (!waiting.isEmpty() && attempts.size() < PeerRequest.SubmitAll.MOST) {
      int size = waiting.element().command().mostBytes();
      long millis = waiting.element().timeoutMillis();
      bytes += size;
      longest = Math.max(longest, millis);
      if (!attempts.isEmpty()
          && (bytes > BATCH_BYTES || longest > 2 * Math.min(shortest, millis))) {
        break;
      }
      shortest = Math.min(shortest, millis);
      attempts.add(waiting.remove());
      waitingBytes -= size;
    }
    due = Math.max(0, due - attempts.size());
    send(attempts, shortest);
  }

  private void alarm() {
    hasAlarm = false;
    sendDue();
  }

  private void send(List<Attempt> attempts, long millis) {
    List<Attempt> sent = new ArrayList<>(attempts.size());
    for (Attempt attempt : attempts) {
      if (millis == 0) {
        attempt.notSent("too little time was left to forward the write to the leader " + leader);
      } else if (attempt.take()) {
        sent.add(attempt);
      }
    }
    if (sent.isEmpty()) {
      owner.execute(() -> ended(0));
      return;
    }
    long sender = sent.get(0).sender();
    for (Attempt attempt : sent) {
      sender = attempt.sender() == sender ? sender : Arbiter.SENT_BEFORE;
    }
    List<ByteString> commands = sent.stream().map(one -> one.command().command()).toList();
    PeerRequest request =
        sent.size() == 1
            ? new PeerRequest.Submit(commands.getFirst(), millis, false, waiter.get(), sender)
            : new PeerRequest.SubmitAll(commands, millis, false, waiter.get(), sender);
    scheduler.watch(
        CompletableFuture.completedFuture(request)
            .thenCompose(same -> peers.ask(leader, same))
            .handle((answer, error) -> {
              // First: a caller that is answered may send its next write at once.
              owner.execute(() -> ended(sent.size()));
              CallThreads.together(() -> tell(sent, answer, error));
              return null;
            }));
  }

  private void ended(int commands) {
    unanswered--;
    long now = scheduler.nanos();
    endLateGathering(now); // else a late alarm would let answers prolong the wait
    if (expected > 0) {
      expected += commands;
    } else if (commands >= CROWD) {
      expected = commands;
      expectedUntil = now + ALARM_NANOS;
    }
    sendDue();
  }

  private void tell(List<Attempt> sent, PeerAnswer answer, @Nullable Throwable error) {
    if (error != null) {
      sent.forEach(attempt -> attempt.failed(CompletionCause.of(error)));
    } else {
      List<Response<PeerAnswer.Applied>> each = PeerAnswer.Answers.toEach(sent.size(), answer);
      for (int i = 0; i < sent.size(); i++) {
        sent.get(i).answered(each.get(i));
      }
    }
  }
}
