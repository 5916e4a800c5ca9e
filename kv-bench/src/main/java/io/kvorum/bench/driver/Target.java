// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import io.kvorum.bench.cold.Archive;
import io.kvorum.bench.tatp.Register;
import io.kvorum.bench.tpcc.Database;
import io.kvorum.bench.whole.Purchases;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A running system, called through its asynchronous interface as one of its users would.
 *
 * <p>Methods may be called from several threads, and do not wait for the outcome. A future
 * completes normally only when the request was carried out: writes durable as the system promises,
 * reads with the values themselves in this JVM. The arrays that are handed in are not changed
 * afterwards.
 */
public interface Target extends AutoCloseable {

  /** The content of each job. */
  String JOB_PAYLOAD = "x".repeat(KeySpace.VALUE_BYTES);

  /** The work of a job. */
  interface JobHandler {
    void run() throws InterruptedException;
  }

  /** The kinds of request that the system supports; any other kind is refused. */
  Set<Access> offers();

  /** The settings that the reader of a report must know, in display order. */
  Map<String, String> settings();

  /**
   * Called before each round, while nothing is under way: a cluster finds its leader again.
   *
   * @throws InterruptedException if the wait for a leader was interrupted
   */
  default void beforeRound() throws InterruptedException {}

  /**
   * Whether requests for the leader are to be made here. A target that finds the leader itself
   * returns true.
   */
  default boolean leads() {
    return true;
  }

  /** Chooses one of the target's own ways to place the keys of later requests. */
  default void choose(String variant) {
    throw new IllegalStateException("the benchmarked system has no variant " + variant);
  }

  /** Writes one value. */
  CompletableFuture<?> put(byte[] key, byte[] value);

  /** Writes all entries as one commit. */
  default CompletableFuture<?> batch(List<Entry> entries) {
    return notOffered(Access.BATCH);
  }

  /**
   * Reads the keys, and replaces all of them if none has changed meanwhile; retries until it
   * succeeds.
   */
  default CompletableFuture<?> compareAndSet(List<byte[]> keys, byte[] value) {
    return notOffered(Access.COMPARE_AND_SET);
  }

  /** Adds one to a counter, in the best way that the system has; retries until it succeeds. */
  default CompletableFuture<?> add(String counter) {
    return notOffered(Access.ADD);
  }

  /**
   * Reads a number and writes the next number if the first has not changed; retries until it
   * succeeds.
   */
  default CompletableFuture<?> merge(String key) {
    return notOffered(Access.MERGE);
  }

  /** Reads two accounts, waits, and moves one unit between them; retries until it succeeds. */
  default CompletableFuture<?> transfer(long from, long to, int waitMillis) {
    return notOffered(Access.TRANSFER);
  }

  /** How often the bodies of transfers, merges and compare-and-sets have run, or 0. */
  default long runs() {
    return 0;
  }

  /** Waits for a lock and releases it at once. Each call is a holder of its own. */
  default CompletableFuture<?> lockAndRelease(String name) {
    return notOffered(Access.LOCK);
  }

  /** The value, linearizable; null when there is none. */
  default CompletableFuture<?> get(byte[] key) {
    return notOffered(Access.GET);
  }

  /** The value, linearizable, read at a replica that does not lead; null when there is none. */
  default CompletableFuture<?> followerGet(byte[] key) {
    return notOffered(Access.FOLLOWER_GET);
  }

  /**
   * The value from a leader-lease read, linearizable as long as clocks behave; null when there is
   * none.
   */
  default CompletableFuture<?> leaseGet(byte[] key) {
    return notOffered(Access.LEASE_GET);
  }

  /** The first entries at or after a key, linearizable. */
  default CompletableFuture<? extends Collection<?>> scan(byte[] from, int limit) {
    return notOffered(Access.SCAN);
  }

  /** Brings the workload's table or queue to so many rows or jobs, and waits for that. */
  default void fill(Workload workload, int count) {}

  /** Inserts a new row into a table with two indexes. */
  default CompletableFuture<?> insertRow() {
    return notOffered(Access.INSERT_ROW);
  }

  /** Finds a row of {@link #fill} by a unique index, linearizable; null when there is none. */
  default CompletableFuture<?> lookUpRow(int row) {
    return notOffered(Access.LOOK_UP_ROW);
  }

  /** Starts workers that take jobs and complete them durably, until they are closed. */
  default AutoCloseable work(int workers, JobHandler handler) {
    throw new UnsupportedOperationException(
        "the benchmarked system does not support " + Access.WORK);
  }

  /** Opens the tables of the workload derived from TPC-C. Called at most once. */
  default Database openDatabase() {
    throw new UnsupportedOperationException(
        "the benchmarked system does not support " + Access.TPCC);
  }

  /** Opens the tables of the workload derived from TATP. Called at most once. */
  default Register openRegister() {
    throw new UnsupportedOperationException(
        "the benchmarked system does not support " + Access.TATP);
  }

  /** Opens the table of the cold workloads. Called at most once. */
  default Archive openArchive() {
    throw new UnsupportedOperationException(
        "the benchmarked system does not support " + Access.COLD);
  }

  /** Opens the table of the whole-table workloads. Called at most once. */
  default Purchases openPurchases() {
    throw new UnsupportedOperationException(
        "the benchmarked system does not support " + Access.WHOLE);
  }

  @Override
  void close();

  private static <T> CompletableFuture<T> notOffered(Access access) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("the benchmarked system does not support " + access));
  }
}
