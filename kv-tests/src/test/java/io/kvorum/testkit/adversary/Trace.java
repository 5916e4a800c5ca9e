// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static io.kvorum.testkit.wire.RatisWitness.groupOf;
import static io.kvorum.testkit.wire.RatisWitness.position;
import static io.kvorum.testkit.witness.Witness.show;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.kvorum.testkit.wire.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.logging.LogManager;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.slf4j.LoggerFactory;

/**
 * The last events of a round, in words: Raft's messages, pauses, the operator's acts, and the log
 * of the nodes. It also keeps the first violation of each kind, and counts what the round has
 * covered. Thread-safe.
 */
final class Trace extends UnsynchronizedAppenderBase<ILoggingEvent> {

  private static final int LINES = 30_000;

  private record Line(long nanos, Supplier<String> text) {}

  private final long beganNanos = System.nanoTime();

  // Guarded by this.
  private final Deque<Line> lines = new ArrayDeque<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private final Map<String, String> violations = new LinkedHashMap<>(); // by their first word

  /** Takes the place of the JVM's log. */
  static Trace begin() {
    Trace trace = new Trace();
    trace.start();
    LogManager.getLogManager().reset(); // gRPC warns of each stream that the adversary breaks
    logger("ROOT").detachAndStopAllAppenders();
    logger("ROOT").addAppender(trace);
    logger("org.apache.ratis").setLevel(Level.WARN);
    logger("org.apache.ratis.server.RaftServer$Division").setLevel(Level.INFO);
    logger("org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker").setLevel(Level.INFO);
    return trace;
  }

  private static Logger logger(String name) {
    return (Logger) LoggerFactory.getLogger(name);
  }

  @Override
  protected void append(ILoggingEvent event) {
    String text =
        event.getLevel() + " [" + event.getThreadName() + "] " + event.getFormattedMessage();
    if (text.contains("Truncated log file")) {
      count("truncations");
    }
    boolean hasCause = event.getLevel() == Level.ERROR && event.getThrowableProxy() != null;
    note(hasCause ? text + "\n" + ThrowableProxyUtil.asString(event.getThrowableProxy()) : text);
  }

  void note(String text) {
    add(() -> text);
  }

  void note(String fate, Message message) {
    if (Kind.of(message) != Kind.CALL) {
      add(() -> message.from() + ">" + message.to() + " " + fate + ": " + describe(message.body()));
    }
    if (message.body() instanceof InstallSnapshotRequestProto part
        && part.getSnapshotChunk().getDone()
        && fate.equals("arrives")) {
      count("checkpoints");
    }
  }

  void pause(String text) {
    count("pauses");
    note(text);
  }

  /** An act of the operator. */
  void act(String kind, String text) {
    count(kind);
    note("OPERATOR: " + text);
  }

  void count(String what) {
    count(what, 1);
  }

  synchronized void count(String what, long times) {
    counts.merge(what, times, Long::sum);
  }

  synchronized Map<String, Long> counts() {
    return new TreeMap<>(counts);
  }

  synchronized void violation(String text) {
    note("VIOLATION " + text);
    violations.putIfAbsent(text.split("[ :]", 2)[0], text);
  }

  /** A violation that is an exception. */
  void failure(String text, Throwable cause) {
    violation(text + ": " + cause);
    note(ThrowableProxyUtil.asString(new ThrowableProxy(cause)));
  }

  synchronized List<String> violations() {
    return List.copyOf(violations.values());
  }

  private synchronized void add(Supplier<String> text) {
    if (lines.size() == LINES) {
      lines.remove();
    }
    lines.add(new Line(System.nanoTime() - beganNanos, text));
  }

  /** Writes the events with their times in milliseconds, and then the stack of each thread. */
  void write(Path file) throws IOException {
    List<Line> events;
    synchronized (this) {
      events = List.copyOf(lines);
    }
    List<String> text = new ArrayList<>();
    for (Line line : events) {
      text.add(String.format(Locale.ROOT, "%9.1f %s", line.nanos() / 1e6, line.text().get()));
    }
    Thread.getAllStackTraces()
        .forEach((thread, stack) -> {
          text.add("\nTHREAD " + thread.getName() + " " + thread.getState());
          List.of(stack).forEach(frame -> text.add("    " + frame));
        });
    Files.write(file, text);
  }

  private static String describe(Object body) {
    return switch (body) {
      case RequestVoteRequestProto vote ->
          (vote.getPreVote() ? "pre-vote" : "vote")
              + (" in term " + vote.getCandidateTerm())
              + (" for a log up to " + show(position(vote.getCandidateLastEntry())))
              + (", " + groupOf(vote.getServerRequest()));
      case RequestVoteReplyProto reply ->
          (reply.getServerReply().getSuccess() ? "yes" : "no") + ", term " + reply.getTerm();
      case AppendEntriesRequestProto append ->
          (append.getEntriesCount() == 0 ? "heartbeat" : "entries up to " + last(append))
              + (" in term " + append.getLeaderTerm())
              + (" after " + show(position(append.getPreviousLog())))
              + (", commit " + append.getLeaderCommit())
              + (", " + groupOf(append.getServerRequest()));
      case AppendEntriesReplyProto reply ->
          reply.getResult()
              + (reply.getMatchIndex() < 0 ? "" : " up to " + reply.getMatchIndex())
              + (", term " + reply.getTerm() + ", next " + reply.getNextIndex());
      case InstallSnapshotRequestProto part ->
          ("part " + part.getSnapshotChunk().getRequestIndex())
              + (" of the checkpoint " + show(position(part.getSnapshotChunk().getTermIndex())))
              + (" in term " + part.getLeaderTerm() + ", " + groupOf(part.getServerRequest()));
      case InstallSnapshotReplyProto reply -> reply.getResult() + ", term " + reply.getTerm();
      case StartLeaderElectionRequestProto order ->
          ("order to stand, with a log up to " + show(position(order.getLeaderLastEntry())))
              + (", " + groupOf(order.getServerRequest()));
      case StartLeaderElectionReplyProto reply ->
          reply.getServerReply().getSuccess() ? "it stands" : "it does not stand";
      default -> body.getClass().getSimpleName();
    };
  }

  private static String last(AppendEntriesRequestProto append) {
    LogEntryProto last = append.getEntriesList().getLast();
    return last.getTerm() + ":" + last.getIndex();
  }
}
