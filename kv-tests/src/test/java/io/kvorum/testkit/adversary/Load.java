// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.adversary;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toSet;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvGroup;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Puts new keys into one group at each of its replicas, and reads the newest acknowledged one
 * there. Each replica has a thread of its own, because a caller's thread may be paused.
 * Thread-safe.
 */
final class Load implements AutoCloseable {

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
  private static final int PERIODS_AT_A_FOLLOWER = 5;
  private static final int MOST_OPEN_CALLS = 40;
  private static final Duration CALL = Duration.ofSeconds(2);
  private static final String PREFIX = "put/";

  private final Cluster cluster;
  private final String group;
  private final Trace trace;
  private final AtomicLong keys = new AtomicLong();
  private final Deque<String> acknowledged = new ConcurrentLinkedDeque<>();
  private final Map<String, Thread> callers = new ConcurrentHashMap<>();

  private volatile boolean hasEnded;

  Load(Cluster cluster, String group, Trace trace) {
    this.cluster = cluster;
    this.group = group;
    this.trace = trace;
  }

  /** Gives each member a caller that has none. */
  void spread() {
    for (String node : cluster.members) {
      callers.computeIfAbsent(
          node,
          _ ->
              Thread.ofPlatform()
                  .name(node + "-caller")
                  .uncaughtExceptionHandler((_, e) -> trace.failure("CALLER: it has failed", e))
                  .start(() -> call(node)));
    }
  }

  private void call(String node) {
    Semaphore open = new Semaphore(MOST_OPEN_CALLS);
    for (long turn = 0; !hasEnded; turn++) {
      LockSupport.parkNanos(PERIOD_NANOS);
      try {
        KvGroup replica = cluster.replicas(group).get(node);
        if (replica != null && (replica.isLeader() || turn % PERIODS_AT_A_FOLLOWER == 0)) {
          ReplicatedKv kv = replica.kv().withTimeout(CALL);
          put(kv, open);
          read(node, kv, turn % 2 == 0 ? ReadOptions.linearizable() : ReadOptions.lease(), open);
        }
      } catch (KvException stopping) {
        open = new Semaphore(MOST_OPEN_CALLS);
      }
    }
  }

  private void put(ReplicatedKv kv, Semaphore open) {
    if (open.tryAcquire()) {
      String key = PREFIX + keys.incrementAndGet();
      var _ =
          kv.putAsync(key.getBytes(UTF_8), new byte[1])
              .whenComplete((_, failure) -> {
                open.release();
                if (failure == null) {
                  acknowledged.add(key);
                  trace.count("puts");
                }
              });
    }
  }

  private void read(String node, ReplicatedKv kv, ReadOptions options, Semaphore open) {
    String key = acknowledged.peekLast();
    if (key != null && open.tryAcquire()) {
      var _ =
          kv.getAsync(key.getBytes(UTF_8), options)
              .whenComplete((value, failure) -> {
                open.release();
                if (failure == null) {
                  trace.count("reads");
                }
                if (failure == null && value == null) {
                  trace.violation("STALE READ: " + node + " misses " + key + " of " + group);
                }
              });
    }
  }

  /** How many puts have begun. */
  long begun() {
    return keys.get();
  }

  /** Whether the newest acknowledged put has begun after so many others. */
  boolean hasAcknowledgedAfter(long begun) {
    String key = acknowledged.peekLast();
    return key != null && Long.parseLong(key.substring(PREFIX.length())) > begun;
  }

  /**
   * Looks for each acknowledged put at each replica.
   *
   * @throws KvException if a replica does not answer
   */
  void checkReplicas() {
    List<String> expected = List.copyOf(acknowledged);
    KeyRange puts = KeyRange.prefix(PREFIX.getBytes(UTF_8));
    cluster
        .replicas(group)
        .forEach((node, replica) -> {
          Set<String> found =
              replica.kv().scan(puts, (int) keys.get() + 1).stream()
                  .map(entry -> new String(entry.key(), UTF_8))
                  .collect(toSet());
          expected.stream()
              .filter(key -> !found.contains(key))
              .forEach(key -> trace.violation("LOST: " + node + " lacks " + key + " of " + group));
        });
  }

  @Override
  public void close() {
    hasEnded = true;
  }
}
