// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The clock of a {@link ThrowawayGroup}. It runs as the machine's clock does, and a test can move
 * it ahead. Thread-safe.
 *
 * <p>Expiries, leases and the retention follow this clock. Timeouts, waits for locks and elections
 * take real time.
 *
 * <pre>{@code
 * kv.put(key, value, Duration.ofHours(1));
 * Instant end = kv.expiryOf(key).orElseThrow();
 * clock.advance(Duration.ofHours(2));
 * assertThat(kv.get(key)).isNull();
 * assertThat(clock.asClock().instant()).isAfter(end);
 * }</pre>
 */
public final class TestClock {

  private static final Duration LONGEST = Duration.ofDays(36_500);
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** An expiry may lie within a millisecond, and the log's clock counts whole milliseconds. */
  private static final Duration MARGIN = Duration.ofMillis(2);

  /** How long a step waits for a subscriber, which a test may hold back. */
  private static final Duration CATCH_UP = Duration.ofSeconds(2);

  private static final byte[] ANY_KEY = "kvorum.clock".getBytes(UTF_8);

  private final SkippedTime skipped;
  private final LocalCluster cluster;

  TestClock(SkippedTime skipped, LocalCluster cluster) {
    this.skipped = skipped;
    this.cluster = cluster;
  }

  /**
   * Moves the clock ahead, as if all processes had paused for that long. On return, expired values
   * are gone on every running replica.
   *
   * <p>Leases renew before and after the step. A step of half a lease's time to live, or less,
   * keeps its locks. A step of the whole time to live loses the locks: on return {@code isHeld} is
   * false and other callers can take them. Listeners and mirrors are notified in their own threads,
   * soon after. Announced entries are present again on return, unless the node of their lease was
   * stopped.
   *
   * <p>A step beyond the retention ends the snapshots from before it: reads, streams and watches at
   * their timestamps throw {@link io.kvorum.api.ReadTimestampCompactedException}. Running watches
   * get a moment to catch up first, except on a client or over several groups. To keep the
   * snapshots, set a longer retention or {@link KvorumTest#keepSnapshots}.
   *
   * <p>A step beyond {@code eraseWithin} erases what was deleted before it, in the background.
   *
   * <p>While a majority of the replicas is stopped, the step lengthens that outage: the clock
   * moves, and the replicas learn the time once they have a leader again.
   *
   * @param step zero or more; all steps together up to a hundred years
   * @throws IllegalStateException if a majority runs, and no replica leads within a minute
   * @throws UnavailableException if no majority responds within a minute
   */
  public synchronized void advance(Duration step) {
    StackReserve.check();
    if (step == null || step.isNegative() || step.compareTo(left()) > 0) {
      throw new InvalidArgumentException(
          "step is " + step + "; it must be between 0 and " + left());
    }
    if (!hasMajority()) {
      skipped.skip(step.plus(MARGIN).toNanos());
      return;
    }
    stampLogs(); // the grace period that a new leader gives to leases begins before the step
    await(skipped.renewLeases(), "the renewal of the leases");
    skipped.erasures().forEach(erasure -> erasure.accept(step.toNanos()));
    cluster.awaitConverged();
    awaitBriefly(skipped.replicas().stream().map(SkippedTime.Retention::beforeSkip).toList());
    skipped.skip(step.plus(MARGIN).toNanos());
    stampLogs();
    await(skipped.renewLeases(), "the renewal of the leases");
    skipped.replicas().forEach(replica -> await(replica.afterSkip(), "the end of old snapshots"));
    cluster.awaitConverged();
  }

  private static void awaitBriefly(List<BooleanSupplier> conditions) {
    long end = System.nanoTime() + CATCH_UP.toNanos();
    while (!conditions.stream().allMatch(BooleanSupplier::getAsBoolean)
        && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  /** Returns this clock in UTC, for application code that reads the time. */
  public Clock asClock() {
    InstantSource time = () -> Instant.now().plusNanos(skipped.nanos());
    return time.withZone(ZoneOffset.UTC);
  }

  private boolean hasMajority() {
    List<KvNode> running = cluster.running();
    if (2 * running.size() > cluster.ids().size()) {
      return true;
    }
    // The stopped replicas may have been removed.
    Set<String> ids = running.stream().map(KvNode::id).collect(Collectors.toSet());
    return running.stream()
        .anyMatch(node -> {
          List<String> voters =
              node.members().values().stream()
                  .filter(member -> member.role() == GroupMember.Role.VOTER)
                  .map(GroupMember::id)
                  .toList();
          return 2 * voters.stream().filter(ids::contains).count() > voters.size();
        });
  }

  private Duration left() {
    return LONGEST.minusNanos(skipped.nanos());
  }

  /*
   * A log learns the time from its next entry. An update whose condition fails changes no key.
   */
  private void stampLogs() {
    KvNode leader = cluster.awaitLeader();
    stamp(leader.kv());
    leader.groups().all().values().forEach(group -> stamp(group.kv()));
  }

  private static void stamp(ReplicatedKv kv) {
    byte[] absent = Codec.uuid().encode(UUID.randomUUID());
    try {
      var _ = kv.withTimeout(PATIENCE).update(Update.compareAndDelete(ANY_KEY, absent));
    } catch (UnavailableException e) {
      if (!WrongShardException.isReasonOf(e)) { // that refusal is an entry, too
        throw e;
      }
    }
  }

  private static void await(CompletableFuture<?> step, String what) {
    try {
      Blocking.get(step, PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting for " + what, e);
    } catch (ExecutionException | TimeoutException e) {
      throw new UnavailableException("timed out after a minute waiting for " + what, e);
    }
  }
}
