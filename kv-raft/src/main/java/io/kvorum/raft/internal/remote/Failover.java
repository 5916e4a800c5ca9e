// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Serving;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.tool.Parts;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The members of a group that lives on other nodes, as those who answer. One that does not answer,
 * is behind or has failed is not the last word: another one is asked until the deadline of the
 * question. Thread-safe.
 */
final class Failover {

  private static final long LONGEST_MILLIS = 4_000;
  private static final long SHORTEST_MILLIS = 200;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Reads an answer. */
  interface Reading<T> {
    T of(Parts.Reader answer) throws IOException;
  }

  private final LeaderCache leaderCache;
  private final BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> links;
  private final Scheduler scheduler;
  private final Serving serving;
  private final AtomicLong reached = new AtomicLong();

  /**
   * @param links ask a replica of the group
   * @param serving whether this node takes calls
   */
  Failover(
      LeaderCache leaderCache,
      BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> links,
      Scheduler scheduler,
      Serving serving) {
    this.leaderCache = leaderCache;
    this.links = links;
    this.scheduler = scheduler;
    this.serving = serving;
  }

  /** The highest timestamp that a member has told. */
  long reached() {
    return reached.get();
  }

  /** Notes a timestamp that a member has told; returns it. */
  long reached(long ts) {
    long unused = reached.accumulateAndGet(ts, Math::max);
    return ts;
  }

  /**
   * Asks, and waits for the answer.
   *
   * @throws UnavailableException if no member could answer before the deadline; the cause is what
   *     the last one has said
   */
  <T> T ask(Parts.Writer question, Deadline deadline, Reading<T> reading) {
    ByteString message = question.message();
    return read(
        Waiting.until(deadline, ask(millis -> message, deadline), UnavailableException::new),
        reading);
  }

  /** Reads what has come as an answer. */
  static <T> T read(Parts.Reader answer, Reading<T> reading) {
    try {
      return reading.of(answer);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /**
   * Asks without waiting.
   *
   * @param question for a member that has so many milliseconds to answer
   */
  CompletableFuture<Parts.Reader> ask(LongFunction<ByteString> question, Deadline deadline) {
    return new Search(question, deadline).next();
  }

  /** One question on its way from member to member. Its steps come one after the other. */
  private final class Search {

    private final LongFunction<ByteString> question;
    private final Deadline deadline;
    private final Set<String> asked = new TreeSet<>(); // since all were
    private String trouble = "no time was left";
    private @Nullable Throwable troubleCause;

    Search(LongFunction<ByteString> question, Deadline deadline) {
      this.question = question;
      this.deadline = deadline;
    }

    CompletableFuture<Parts.Reader> next() {
      serving.check();
      if (deadline.hasPassed()) {
        return giveUp();
      }
      Optional<String> member = leaderCache.member(asked);
      if (member.isEmpty() && !asked.isEmpty()) {
        asked.clear();
        member = leaderCache.member(asked);
      }
      if (member.isEmpty()) {
        leaderCache.look();
        return again("no node is known that has the group", null);
      }
      return ask(member.get());
    }

    private CompletableFuture<Parts.Reader> ask(String member) {
      asked.add(member);
      long patience = patience();
      // It can say what holds it up while somebody listens.
      ByteString message = question.apply(Math.max(1, patience - patience / 8));
      return links
          .apply(member, new PeerRequest.Call(message))
          .orTimeout(patience, TimeUnit.MILLISECONDS)
          .<Supplier<CompletableFuture<Parts.Reader>>>handle(
              (answer, error) -> {
                Throwable problem = error;
                if (answer instanceof PeerAnswer.Result result) {
                  try {
                    Parts.Reader content = read(result.content());
                    return () -> CompletableFuture.completedFuture(content);
                  } catch (RuntimeException e) {
                    if (!Problem.isOfReplica(e)) {
                      return () -> CompletableFuture.failedFuture(e);
                    }
                    problem = e;
                  }
                }
                leaderCache.doubt(member);
                String why = member + ": " + reason(answer, problem);
                Throwable cause = problem;
                return () -> again(why, cause);
              })
          .thenCompose(Supplier::get);
    }

    /* Half of the time that is left, so that another one can be asked, too. */
    private long patience() {
      long left = Math.max(1, deadline.remainingMillis());
      return Math.min(LONGEST_MILLIS, Math.max(left / 2, Math.min(left, SHORTEST_MILLIS)));
    }

    private CompletableFuture<Parts.Reader> again(String why, @Nullable Throwable cause) {
      trouble = why;
      troubleCause = cause;
      CompletableFuture<Boolean> pause = new CompletableFuture<>();
      if (deadline.remainingNanos() <= PAUSE_NANOS
          || scheduler.after(PAUSE_NANOS, () -> pause.completeAsync(() -> true)) == null) {
        return giveUp();
      }
      return pause.thenCompose(passed -> next());
    }

    private CompletableFuture<Parts.Reader> giveUp() {
      return CompletableFuture.failedFuture(
          new UnavailableException("the group could not be asked: " + trouble, troubleCause));
    }
  }

  private static Parts.Reader read(ByteString answer) {
    try {
      return Problem.result(answer);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static KvException unreadable(IOException e) {
    return new KvException("a node has answered what cannot be read", e);
  }

  private static String reason(@Nullable PeerAnswer answer, @Nullable Throwable problem) {
    if (problem != null) {
      return CompletionCause.reason(problem);
    }
    return answer instanceof PeerAnswer.Refused refused ? refused.why() : String.valueOf(answer);
  }
}
