// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a client knows of its cluster from the reports of nodes: the history and the clock. The
 * first history that a node tells is the client's for good. Thread-safe.
 */
public final class KnownCluster {

  /** A report that took longer says too little about the clock. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The clock of the cluster at a moment of the monotonic clock, which no operator sets. */
  private record Reading(long millis, long nanos, long roundTripNanos) {}

  private final String name;
  private final int valueBytes;
  private final Ticker ticker;

  // written under this
  private volatile @Nullable UUID history;
  private volatile @Nullable Reading clock;

  /**
   * Knows only what the client was told.
   *
   * @param valueBytes the longest value that the client writes
   */
  public KnownCluster(String name, int valueBytes, Ticker ticker) {
    this.name = name;
    this.valueBytes = valueBytes;
    this.ticker = ticker;
  }

  /**
   * Learns from the report of a node.
   *
   * @param askedNanos when the node was asked
   * @throws UnavailableException if the client must not use the node
   */
  public synchronized void accept(Map<String, String> report, long askedNanos) {
    String cluster = report.getOrDefault("cluster", "");
    String told = report.getOrDefault("history", "none");
    String longest = report.get("max_value_bytes"); // release 0.2 tells neither this nor its clock
    UUID own = history;
    if (!cluster.equals(name)) {
      throw refusal("it is of cluster " + cluster + ", not of " + name);
    } else if (own != null && !told.equals(own.toString())) {
      throw refusal("it has another history than this client has used, or none yet");
    } else if (longest != null
        && valueBytes > Math.max(Integer.parseInt(longest), StoreOptions.DEFAULT_MAX_VALUE_BYTES)) {
      // Its port would end the connection at such a value.
      throw refusal("its maxValueBytes is " + longest + ", that of this client " + valueBytes);
    }
    history = told.equals("none") ? null : UUID.fromString(told);
    String time = report.get("clock");
    long took = ticker.nanos() - askedNanos;
    Reading before = clock;
    if (time != null && (before == null || took <= Math.max(SLOW_NANOS, before.roundTripNanos()))) {
      clock = new Reading(Instant.parse(time).toEpochMilli(), askedNanos + took, took);
    }
  }

  private static UnavailableException refusal(String why) {
    return new UnavailableException(why, null);
  }

  /** Asks a node for its report; fails if the client must not use the node. */
  CompletableFuture<ResultProto> check(Supplier<CompletableFuture<PeerAnswer>> askReport) {
    long asked = ticker.nanos();
    return askReport
        .get()
        .thenApply(
            answer -> {
              if (!(answer instanceof PeerAnswer.Result report)) {
                throw answer instanceof PeerAnswer.Refused refused
                    ? refused.exception()
                    : refusal("it has answered " + answer);
              }
              accept(report.result().getFactsMap(), asked);
              return report.result();
            });
  }

  /** Null until a node has told one. */
  public @Nullable UUID history() {
    return history;
  }

  /**
   * The clock of the cluster in milliseconds since 1970, behind by the way of one answer. That of
   * this host until a node has told it.
   */
  public long millis() {
    Reading last = clock;
    return last == null
        ? ticker.epochMillis()
        : last.millis() + TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - last.nanos());
  }
}
