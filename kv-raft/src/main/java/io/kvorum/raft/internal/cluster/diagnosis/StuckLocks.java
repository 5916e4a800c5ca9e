// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.internal.net.protocol.NodeProto.FindingsProto.Finding;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds the locks that have been held for long while calls wait for them. */
final class StuckLocks {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final int MAX_TICKETS = 10_000;

  /** Of the locks with waiters, those with the oldest waiters are examined. */
  private static final int MAX_LOCKS = 100;

  /**
   * The calls that wait for a lock.
   *
   * @param since the timestamp of the oldest
   */
  private record Queue(String lock, int waiters, long since) {

    Queue plus(Queue more) {
      return new Queue(lock, waiters + more.waiters, Math.min(since, more.since));
    }
  }

  private StuckLocks() {}

  /**
   * Examines one store.
   *
   * @param where names the store in a sentence; empty for the usual store
   * @param store the options of {@code kv} that select it
   * @param nowMillis by the clock of the log
   */
  static List<Finding> find(
      ReplicatedKv kv, String where, List<String> store, long nowMillis, Deadline deadline) {
    Map<String, Queue> queues = new TreeMap<>();
    List<Finding> found = new ArrayList<>();
    if (!readQueues(until(kv, deadline), queues)) {
      found.add(
          Topic.NOT_EXAMINED.finding(
              "More than %s calls wait for locks%s, and only that many were examined. List them"
                  + " all %s.",
              Amounts.count(MAX_TICKETS), where, command(store, "locks", "list")));
    }
    queues.values().stream()
        .sorted(Comparator.comparingLong(Queue::since))
        .limit(MAX_LOCKS)
        .flatMap(queue -> examine(until(kv, deadline), queue, where, store, nowMillis).stream())
        .forEach(found::add);
    return found;
  }

  private static ReplicatedKv until(ReplicatedKv kv, Deadline deadline) {
    return kv.withTimeout(Duration.ofMillis(Math.max(1, deadline.remainingMillis())));
  }

  /** Returns whether it has read all tickets. */
  private static boolean readQueues(ReplicatedKv kv, Map<String, Queue> queues) {
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(LockKeys.TICKETS))) {
      for (int read = 0; cursor.next(); read++) {
        if (read == MAX_TICKETS) {
          return false;
        }
        Ticket ticket = Ticket.decode(cursor.key());
        if (ticket != null && !LockKeys.isOfCandidate(ticket.id())) {
          queues.merge(ticket.lock(), new Queue(ticket.lock(), 1, ticket.since()), Queue::plus);
        }
      }
    }
    return true;
  }

  /* A semaphore is stuck if none of its permits has changed hands. */
  private static Optional<Finding> examine(
      ReplicatedKv kv, Queue queue, String where, List<String> store, long nowMillis) {
    Set<String> holders = new TreeSet<>();
    long since = 0;
    boolean isKnown = true;
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(LockKeys.seats(queue.lock())))) {
      while (cursor.next()) {
        Seat seat = cursor.isLarge() ? null : Seat.decode(cursor.value());
        if (seat != null && !seat.isFree()) {
          holders.add(quoted(seat.holder()));
          since = Math.max(since, cursor.commitTs());
          isKnown &= cursor.expireAt() == 0; // else each renewal writes the seat again
        }
      }
    }
    long millis = LogTime.millisOf(isKnown ? since : queue.since());
    Duration age = Duration.ofMillis(nowMillis - millis);
    if (holders.isEmpty() || age.compareTo(LONG) < 0) {
      return Optional.empty();
    }
    return Optional.of(
        Topic.STUCK_LOCK.finding(
            "The lock %s%s is held by %s, %s %s (%s), and %s for it. Find out what the holder is"
                + " doing, or free the lock %s.",
            quoted(queue.lock()),
            where,
            String.join(", ", holders),
            isKnown ? "since" : "with waiters since",
            Instant.ofEpochMilli(millis),
            Amounts.time(age),
            queue.waiters() == 1 ? "1 call waits" : queue.waiters() + " calls wait",
            release(queue.lock(), store)));
  }

  /* The command reads escapes, so any name can be written in printable ASCII. */
  private static String release(String lock, List<String> store) {
    StringBuilder name = new StringBuilder();
    for (byte each : lock.getBytes(UTF_8)) {
      boolean isPlain =
          each >= ' ' && each < 0x7F && each != '\\' && (each != '-' || !name.isEmpty());
      name.append(isPlain ? String.valueOf((char) each) : "\\x" + HexFormat.of().toHexDigits(each));
    }
    return command(store, "locks", "release", name.toString());
  }

  private static String command(List<String> store, String... words) {
    return CommandText.of(Stream.concat(Stream.of(words), store.stream()).toList());
  }

  private static String quoted(String name) {
    return name.isEmpty() ? "\"\"" : KeyText.of(name.getBytes(UTF_8));
  }
}
