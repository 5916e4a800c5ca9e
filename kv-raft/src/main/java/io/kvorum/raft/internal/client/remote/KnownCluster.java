// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's view of its cluster, from the reports of nodes: the history and the clock. The first
 * history that a node reports is the client's for good, unless that history has replaced a cluster
 * that the client has met without a history. Thread-safe.
 */
public final class KnownCluster {

  /** A report that took longer says too little about the clock. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The clock of the cluster at a moment of the monotonic clock, which no operator sets. */
  private record Reading(long millis, long nanos, long roundTripNanos) {}

  /**
   * The client's record of a cluster without a history.
   *
   * @param ts the clock of the cluster at the first report
   * @param committedTs above the first commit that a report has shown; 0 if no report has shown a
   *     commit
   */
  private record Meeting(long ts, long committedTs) {

    boolean isEndedBy(Lineage.History history) {
      return history.isFork() ? history.beginTs() > ts : history.isFoundedAfter(committedTs);
    }
  }

  private final String name;
  private final int valueBytes;
  private final Scheduler scheduler;

  // written under this
  private volatile @Nullable UUID history;
  private volatile @Nullable Reading clock;
  private volatile @Nullable Meeting met;

  /**
   * Starts with only the client's settings.
   *
   * @param valueBytes the longest value that the client writes
   */
  public KnownCluster(String name, int valueBytes, Scheduler scheduler) {
    this.name = name;
    this.valueBytes = valueBytes;
    this.scheduler = scheduler;
  }

  /**
   * Learns from the report of a node.
   *
   * @param askedNanos when the node was asked
   * @throws UnavailableException if the client must not use the node
   */
  public synchronized void accept(Map<String, String> report, long askedNanos) {
    String cluster = report.getOrDefault("cluster", "");
    String reported = report.getOrDefault("history", "none");
    String longest = report.get("max_value_bytes");
    UUID own = history;
    if (!cluster.equals(name)) {
      throw refusal(
          "the node and this client have different cluster names, so the node cannot be"
              + " used: it is of cluster "
              + cluster
              + ", not of "
              + name);
    } else if (own != null && !reported.equals(own.toString())) {
      throw refusal(
          "this client cannot use the node: either the node has not joined the cluster yet,"
              + " or it has another history (for example, after a restore)");
    } else if (longest != null
        && valueBytes > Math.max(Integer.parseInt(longest), StoreOptions.DEFAULT_MAX_VALUE_BYTES)) {
      // The node's port would end the connection at such a value.
      throw refusal(
          "this client cannot use the node: its maxValueBytes is "
              + longest
              + ", but this client's is "
              + valueBytes);
    }
    history = reported.equals("none") ? null : UUID.fromString(reported);
    String time = report.get("clock");
    long took = scheduler.nanos() - askedNanos;
    Reading before = clock;
    if (time != null && (before == null || took <= Math.max(SLOW_NANOS, before.roundTripNanos()))) {
      clock = new Reading(Instant.parse(time).toEpochMilli(), askedNanos + took, took);
    }
    Meeting first = met;
    if (history == null && (first == null || first.committedTs() == 0)) {
      String last = report.getOrDefault("last_commit", "none");
      met =
          new Meeting(
              first == null ? LogTime.ofMillis(millis()) : first.ts(),
              last.equals("none") ? 0 : LogTime.ofMillis(Instant.parse(last).toEpochMilli() + 1));
    }
  }

  /*
   * Keeps the history of the cluster that the client has met. If that cluster never had an id, a
   * random id stands for it, so that the nodes of the new history refuse the client's calls.
   */
  private synchronized void choose(Meeting meeting, String reported, Lineage lineage) {
    if (history != null) {
      return;
    } else if (lineage.current().filter(last -> last.id().toString().equals(reported)).isEmpty()) {
      throw refusal("the node has not caught up with its cluster yet");
    }
    history =
        lineage.histories().stream()
            .takeWhile(one -> !meeting.isEndedBy(one))
            .map(Lineage.History::id)
            .reduce((earlier, later) -> later)
            .orElseGet(scheduler::uuid);
  }

  private static UnavailableException refusal(String why) {
    return new UnavailableException(why, null);
  }

  /** Asks a node for its report; fails if the client must not use the node. */
  CompletableFuture<ResultProto> check(Peers peers, String node) {
    long asked = scheduler.nanos();
    return ask(peers, node, RemoteLevel.REPORT)
        .thenCompose(report ->
            chooseHistory(peers, node, report.getFactsOrDefault("history", "none"))
                .thenApply(chosen -> {
                  accept(report.getFactsMap(), asked);
                  return report;
                }));
  }

  /* Only the lineage tells whether a history continues a cluster that had none. */
  private CompletableFuture<?> chooseHistory(Peers peers, String node, String reported) {
    Meeting meeting = met;
    if (meeting == null || history != null || reported.equals("none")) {
      return CompletableFuture.completedFuture(reported);
    }
    ReadProto.Builder record = Protos.applied(0).setKey(Protos.bytes(Lineage.recordKey()));
    return ask(peers, node, CallProto.newBuilder().setRecord(record).build())
        .thenApply(found -> found.getEntriesList().stream().findAny().map(Protos::value))
        .thenAccept(bytes -> choose(meeting, reported, Lineage.decode(bytes.orElse(null))));
  }

  private static CompletableFuture<ResultProto> ask(Peers peers, String node, CallProto call) {
    return peers
        .call(node, new PeerRequest.Call(call))
        .thenApply(response -> response.orThrow(KnownCluster::failure).result());
  }

  private static RuntimeException failure(PeerAnswer.Refused refused) {
    return refused.isAccessDenied()
        ? new CompletionException(new NeverSentException.AccessDenied(refused.why()))
        : refused.exception();
  }

  /** The history; null until a node has reported one. */
  public @Nullable UUID history() {
    return history;
  }

  /**
   * The clock of the cluster in milliseconds since 1970, behind by the travel time of one answer.
   * This host's clock until a node has reported its clock.
   */
  public long millis() {
    Reading last = clock;
    return last == null
        ? scheduler.epochMillis()
        : last.millis() + TimeUnit.NANOSECONDS.toMillis(scheduler.nanos() - last.nanos());
  }
}
