// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.StoreInternals;

/**
 * One state of the store, which stays readable until it is closed. It outlasts the retention and
 * every change of leader and members. Any thread may use it. {@link ReplicatedKv#snapshot()} opens
 * it.
 *
 * <p>An open snapshot delays no write, but the replicas keep all versions from its timestamp on. So
 * they end it a minute after they last heard from its node or client. They also end a snapshot that
 * has been open for longer than the retention when a replica has less than twice its {@code
 * diskReserve} free; the holder then logs a warning. Reads succeed until the versions are
 * collected, and then throw {@link ReadTimestampCompactedException}; they never see another state.
 *
 * <p>A snapshot that is never closed ends once neither it nor its {@link #options()} can be
 * reached, and a warning tells where it was opened. Its timestamp alone does not keep it.
 *
 * <p>The node or client tells each group once a second which is its oldest snapshot. That costs no
 * log entry, so a client that may only read can open a snapshot. The snapshot stays when a range
 * moves, but can no longer read the keys that a retired group held. It also stays when a replica
 * restarts or gets a vote: that replica collects no versions for a minute, or for the retention if
 * that is shorter, until it has heard from the holders.
 *
 * <p>A queue's view of one timestamp takes it as the present: it decides {@code age()}, and which
 * jobs are still delayed. The timestamp of {@link ReplicatedKv#snapshot()} is that of the newest
 * commit.
 *
 * <pre>{@code
 * long kinds;
 * long sold;
 * try (KvSnapshot snapshot = kv.snapshot()) {
 *   kinds = stock.with(snapshot.options()).size(); // of a map, table or queue
 *   sold = kv.counter("sold").get(snapshot.options()); // from the same state
 * }
 * }</pre>
 *
 * @since 0.11
 */
public final class KvSnapshot implements AutoCloseable {

  private final ReadOptions.At state;
  private final Runnable release;
  private volatile boolean isClosed;

  KvSnapshot(long timestamp, StoreInternals store) {
    this.state = new ReadOptions.At(timestamp);
    this.release = store.hold(state);
  }

  /**
   * Returns the options of a read that sees this state.
   *
   * @throws IllegalStateException if the snapshot is closed
   */
  public ReadOptions options() {
    if (isClosed) {
      throw new IllegalStateException("the snapshot is closed");
    }
    return state;
  }

  /** Returns its read timestamp. A watch after it continues from this state without a gap. */
  public long timestamp() {
    return state.timestamp();
  }

  /** Lets the replicas collect its versions. Does not block; a second call does nothing. */
  @Override
  public void close() {
    isClosed = true;
    release.run();
  }

  @Override
  public String toString() {
    return "snapshot at " + timestamp();
  }
}
