// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.time.Instant;

/**
 * Sets how fresh a read of {@link ReplicatedKv} must be. Every kind reads one consistent state: all
 * commits up to some timestamp, and none after it.
 *
 * <table>
 * <caption>Which read to choose</caption>
 * <tr><th>read</th><th>sees at least</th><th>costs</th></tr>
 * <tr><td>{@link #linearizable()}</td><td>every write that any replica acknowledged before the
 *     call</td>
 *     <td>a round trip to a majority, shared by the reads that wait</td></tr>
 * <tr><td>{@link #lease()}</td><td>the same, if clocks run at about the same rate</td>
 *     <td>nothing on the leader, or on a node with local reads</td></tr>
 * <tr><td>{@link #atLeast}</td><td>the commit with that timestamp</td>
 *     <td>nothing once this replica has applied it</td></tr>
 * <tr><td>{@link #at}</td><td>exactly the state at that timestamp</td><td>as atLeast</td></tr>
 * <tr><td>{@link #stale}</td><td>every write that was acknowledged {@code maxAge} before the
 *     call</td>
 *     <td>one round trip per {@code maxAge}</td></tr>
 * </table>
 *
 * <p>A read of the newest state waits for the unapplied log entries that may change the keys it
 * reads. An entry changes a key by writing it, by moving time past its expiry, or by ending the
 * lease that has registered it. If the node does not know yet whether such an entry is committed,
 * even a local read asks the leader. Only these reads also wait for writes to other keys:
 *
 * <ul>
 *   <li>A scan or a page waits for writes in its whole range, also beyond its limit.
 *   <li>A stream of 64 rows or more by an index, and a count that reads rows, wait for all writes
 *       to their table. So does any listing by an index if the table spans groups, or the caller
 *       has no replica of it.
 *   <li>A cursor, a call that returns a timestamp, and a read of a range that includes {@code
 *       kvorum.lock/} wait for all writes. So do the repeated run of a transaction, and a
 *       transaction that writes nothing and reads through the store instead of its {@link
 *       Transaction}.
 *   <li>Any read waits for a change of leader, members, routes or feature level, for a backlog of
 *       more than 64 entries, and for thousands of keys that expire at once.
 *   <li>In an additional group, any read waits for a write of more than 1 MiB, other than a {@code
 *       putStream}.
 * </ul>
 *
 * <p>A replica may lag by more than the retention, for example after a long outage. While it
 * catches up, a read without options waits, or throws {@link UnavailableException}. An {@link
 * #atLeast} or {@link #stale} read need not wait, so it can throw {@link
 * ReadTimestampCompactedException} instead. Repeat the read in that case.
 *
 * <pre>{@code
 * byte[] newest = kv.get(key); // linearizable; by a lease on a node with local reads
 * byte[] mine = kv.get(key, ReadOptions.atLeast(commit.timestamp()));
 * byte[] before = kv.get(key, ReadOptions.at(commit.timestamp() - 1));
 * byte[] recent = kv.get(key, ReadOptions.stale(Duration.ofSeconds(1)));
 * }</pre>
 */
public sealed interface ReadOptions {

  /**
   * Returns the options of a linearizable read that relies on no clock. It is never stale, even on
   * a leader that was paused or partitioned. A read without options differs in two ways: on a node
   * with local reads it is a {@link #lease()} read, and a transaction checks it at the commit if
   * its body has made it.
   */
  static ReadOptions linearizable() {
    return Linearizable.INSTANCE;
  }

  /**
   * Returns the options of a lease read. It is linearizable as long as the assumptions below hold,
   * and sends no message while a lease lasts. These leases are unrelated to the {@code Lease} of
   * locks. The leader's comes from a majority of the replicas: each promises to support no other
   * leader for a fraction of its election timeout. A node with local reads ({@code
   * KvNode.Builder.localReads}) gets one from the leader, which then commits nothing without it.
   *
   * <p>This read makes assumptions that {@link #linearizable()} does not need. The monotonic clocks
   * of two hosts differ in rate by less than a quarter, and keep running while a process is paused.
   * The wall clock of a suspended host counts the suspend. No replica is restarted with a shorter
   * election timeout before the longer timeout has passed. If one of these assumptions fails, a
   * read may miss writes that another node has just acknowledged.
   */
  static ReadOptions lease() {
    return Lease.INSTANCE;
  }

  /**
   * Sees the commit with this timestamp. A client that has written through one replica can then
   * read its own write on another. Waits until this replica has applied the commit.
   *
   * @param commitTs as in {@link Commit#timestamp}
   */
  static ReadOptions atLeast(long commitTs) {
    return new AtLeast(commitTs);
  }

  /**
   * Sees the state at one timestamp. Every replica gives the same answer, until the watermark
   * passes the timestamp; after that the read throws {@link ReadTimestampCompactedException}. Waits
   * until this replica has applied a commit at or above the timestamp. A {@link KvSnapshot} keeps
   * the timestamp readable.
   *
   * @param timestamp a commit timestamp, usually that of an earlier read or write. A read refuses a
   *     time since 1970, such as {@code System.currentTimeMillis()}
   */
  static ReadOptions at(long timestamp) {
    return new At(timestamp);
  }

  /**
   * Sees the commits up to the end of a past millisecond, by the clock of the leader. A read
   * refuses a moment more than a second in the future. If a group has had no commit since the
   * moment, the read writes one empty log entry. The groups of a sharded store each have their own
   * clock, so there a read may see a part of a transaction.
   *
   * @since 0.11
   */
  static ReadOptions at(Instant moment) {
    Preconditions.notNull(moment, "moment");
    if (moment.isBefore(Instant.EPOCH)
        || moment.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE >> LOGICAL_BITS))) {
      throw new InvalidArgumentException("no store has a timestamp for the moment " + moment);
    }
    return new At(((moment.toEpochMilli() + 1) << LOGICAL_BITS) - 1);
  }

  /**
   * Sees every write that any replica acknowledged at least {@code maxAge} before the call, and
   * perhaps newer ones. The age includes a suspend of the host, if its wall clock has counted it.
   *
   * <p>It also sees the writes that were acknowledged before an earlier read of the newest state on
   * the same replica, unless that replica needs more than half a second to apply them. For that
   * half second, it waits for the entries that the earlier read did not have to wait for.
   *
   * @param maxAge 0 or more
   */
  static ReadOptions stale(Duration maxAge) {
    return new Stale(maxAge);
  }

  /** See {@link ReadOptions#linearizable()}. */
  record Linearizable() implements ReadOptions {
    private static final Linearizable INSTANCE = new Linearizable();
  }

  /** See {@link ReadOptions#lease()}. */
  record Lease() implements ReadOptions {
    private static final Lease INSTANCE = new Lease();
  }

  /** See {@link ReadOptions#atLeast}. */
  record AtLeast(long commitTs) implements ReadOptions {
    public AtLeast {
      checkTimestamp(commitTs);
    }
  }

  /** See {@link ReadOptions#at}. */
  record At(long timestamp) implements ReadOptions {
    public At {
      checkTimestamp(timestamp);
    }
  }

  /** See {@link ReadOptions#stale}. */
  record Stale(Duration maxAge) implements ReadOptions {
    public Stale {
      Preconditions.notNull(maxAge, "maxAge");
      if (maxAge.isNegative()) {
        throw new InvalidArgumentException("maxAge is " + maxAge + ", but must not be negative");
      }
    }
  }

  private static void checkTimestamp(long ts) {
    if (ts < 0) {
      throw new InvalidArgumentException(
          "the read timestamp is " + ts + ", but must be between 0 and " + Long.MAX_VALUE);
    }
  }
}
