// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.peer.Usage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The costs of an operation other than its latency. */
enum Cost {
  LEADER_PROCESSOR("leader: us of processor", true),
  FOLLOWER_PROCESSOR("follower: us of processor", false),
  LEADER_ALLOCATED("leader: bytes allocated", true),
  FOLLOWER_ALLOCATED("follower: bytes allocated", false),
  LEADER_SENT("leader: bytes sent", true),
  FOLLOWER_SENT("follower: bytes sent", false),
  /** Reported by the device, not by a process. */
  DISK("device bytes, all replicas", true),
  /** Not a cost, but shown with them. */
  SMALLEST_SHARE("% of the calls, slowest replica", true),
  /** Of the replica or client that used most. It limits a cluster with a host for each. */
  BUSIEST_PROCESSOR("busiest host: us of processor", true),
  /** Of the replicas and the client together. */
  TOTAL_PROCESSOR("all processes: us of processor", true),
  /** Of a transaction's body. Only the workload derived from TPC-C reports the second. */
  RUNS("runs per 100 commits", true),
  READ_ONLY_RUNS("runs per 100 read-only commits", true),
  /** Of all replicas. Only a run that slows reads down reports this and the following. */
  SLOW_READS("slow reads per 100 calls", true),
  READ_DELAY("us added to a slow read", true);

  private final String text;
  private final boolean ofLeader;

  Cost(String text, boolean ofLeader) {
    this.text = text;
    this.ofLeader = ofLeader;
  }

  /** In words, with its unit. */
  String text() {
    return text;
  }

  /** Whether the leader pays this cost, or a follower. */
  boolean isOfLeader() {
    return ofLeader;
  }

  /** The mean usage of the replicas between two readings; NaN if the usage is not reported. */
  double between(List<Usage> before, List<Usage> after) {
    double sum = 0;
    for (int i = 0; i < before.size(); i++) {
      Long from = of(before.get(i));
      Long to = of(after.get(i));
      sum += from == null || to == null ? Double.NaN : to - from;
    }
    return sum / before.size(); // NaN without replicas
  }

  private @Nullable Long of(Usage usage) {
    return switch (this) {
      case LEADER_PROCESSOR, FOLLOWER_PROCESSOR -> usage.processorMicros();
      case LEADER_ALLOCATED, FOLLOWER_ALLOCATED -> usage.allocatedBytes();
      case LEADER_SENT, FOLLOWER_SENT -> usage.sentBytes();
      case DISK, SMALLEST_SHARE, BUSIEST_PROCESSOR, TOTAL_PROCESSOR, RUNS, READ_ONLY_RUNS -> null;
      case SLOW_READS, READ_DELAY -> null;
    };
  }
}
