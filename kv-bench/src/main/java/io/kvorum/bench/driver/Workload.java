// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.EnumSet;
import java.util.Set;

/**
 * The requests of a case. Keys are chosen uniformly, except in the workloads of YCSB, which choose
 * them by a zipfian distribution: Cooper et al., "Benchmarking Cloud Serving Systems with YCSB",
 * SoCC 2010, table 2, and the files {@code workloads/workload[a-f]} of its repository. Unlike in
 * YCSB, a value has 100 bytes and not ten fields of 100, and keys that a run inserts are met by
 * scans only.
 */
public enum Workload {
  /** One value of a loaded key is written. */
  PUT("put"),
  /** A linearizable read of a loaded key. */
  GET("get"),
  /** A linearizable read of a loaded key at a follower. */
  FOLLOWER_GET("follower-get"),
  /** A leader-lease read of a loaded key. */
  LEASE_GET("lease-get"),
  /** 100 values in one commit. */
  BATCH("batch-100"),
  /** Three keys are read, and replaced together if none has changed. */
  COMPARE_AND_SET("cas-3"),
  /** 1,000 entries from a loaded key on. */
  SCAN("scan-1000"),
  /** YCSB A, update heavy: half reads, half writes. */
  YCSB_A("ycsb-a"),
  /** YCSB B, read mostly: 95 % reads, 5 % writes. */
  YCSB_B("ycsb-b"),
  /** YCSB C, read only. */
  YCSB_C("ycsb-c"),
  /** YCSB E, short ranges: 95 % scans of 1 to 100 entries, 5 % inserts of new keys. */
  YCSB_E("ycsb-e"),
  /** YCSB F: half reads, half reads followed by a write of the same key. */
  YCSB_F("ycsb-f"),
  /** All callers write one key. */
  HOT_PUT("hot-put"),
  /** All callers add to one counter. */
  COUNTER("counter"),
  /** All callers read one number and write the next. */
  MERGE("merge"),
  /** All callers take and release one lock. */
  LOCK("lock"),
  /** A lock with the name of any loaded key is taken and released, so callers rarely meet. */
  MANY_LOCKS("many-locks"),
  /** A new row in a table with a unique and a plain index. */
  TABLE_INSERT("table-insert"),
  /** A row is found by a unique index. */
  TABLE_LOOKUP("table-lookup"),
  /** The callers are workers on a full queue, with empty handlers. */
  JOBS("jobs"),
  /** As {@link #JOBS}, with handlers that sleep for 10 ms. */
  SLOW_JOBS("jobs-10ms"),
  /** As {@link #PUT}, with 4,096 random bytes. Other workloads of the run then meet such values. */
  PUT_4K("put-4k"),
  /** A transaction reads two of so many accounts, and writes both. */
  TRANSFER_2("transfer-2"),
  TRANSFER_6("transfer-6"),
  TRANSFER_30("transfer-30"),
  /** As {@link #TRANSFER_2} and the following, with bodies that wait for 2 ms after their reads. */
  SLOW_TRANSFER_2("transfer-2-2ms"),
  SLOW_TRANSFER_6("transfer-6-2ms"),
  SLOW_TRANSFER_30("transfer-30-2ms"),
  /** Transactions derived from TPC-C. The callers are terminals at the leader. */
  TPCC("tpcc"),
  /** As {@link #TPCC}, with terminals at all followers. */
  TPCC_FOLLOWERS("tpcc-followers"),
  /** As {@link #TPCC}, with terminals at all replicas. */
  TPCC_SPREAD("tpcc-spread"),
  /** As {@link #TPCC}, with terminals at a client. */
  TPCC_CLIENT("tpcc-client"),
  /** The read-mostly mix derived from TATP. The callers are terminals at all replicas. */
  TATP("tatp"),
  /** As {@link #TATP}, with terminals at a client. */
  TATP_CLIENT("tatp-client"),
  /** As {@link #TATP}, but each call gets a subscriber by its key. */
  TATP_GET("tatp-get"),
  /** As {@link #TATP}, but each call gets a subscriber by the unique index. */
  TATP_GET_BY("tatp-get-by"),
  /** A row of a table that exceeds the cache. The callers are terminals at one follower. */
  COLD_GET("cold-get"),
  /** As {@link #COLD_GET}, with terminals at a client. */
  COLD_GET_CLIENT("cold-get-client"),
  /** An indexed field of such a row is changed. */
  COLD_UPDATE("cold-update"),
  /** A transaction reads ten such rows, and changes another. */
  COLD_READ_10("cold-read-10"),
  /** A transaction changes 500 such rows. */
  COLD_UPDATE_500("cold-update-500"),
  /** A page of 50 such rows, by an index. */
  COLD_PAGE("cold-page"),
  /** Half the rows of a table are imported from CSV. The callers are writers beside this job. */
  WHOLE_IMPORT("whole-import"),
  /** All its rows are exported as CSV. */
  WHOLE_EXPORT("whole-export"),
  /** A field of all rows is added up. */
  WHOLE_SUM("whole-sum"),
  /** An index is built. */
  WHOLE_INDEX("whole-index"),
  /** A field of each row is changed. */
  WHOLE_BACKFILL("whole-backfill"),
  /** The older half of the rows is removed, by an index. */
  WHOLE_REMOVE("whole-remove"),
  /** A page of 20 such rows, by an index. This is no job: the callers read the pages. */
  WHOLE_PAGE("whole-page");

  /** Commits of a {@link #BATCH} write this many entries. */
  public static final int BATCH_ENTRIES = 100;

  static final int COMPARED_KEYS = 3;
  static final int SCANNED_ENTRIES = 1_000;

  private final String text;

  Workload(String text) {
    this.text = text;
  }

  /** Whether the target supports this workload. */
  public boolean isOfferedBy(Target target) {
    return target.offers().containsAll(needs());
  }

  /** Whether this workload changes the stored data. */
  public boolean writes() {
    return needs().stream().anyMatch(Access::writes);
  }

  /** Whether this workload is for a replica that does not lead. */
  public boolean isAtFollower() {
    return this == FOLLOWER_GET;
  }

  /** Whether this workload always has callers at all replicas, as those about coordination do. */
  public boolean isAtAllReplicas() {
    return switch (this) {
      case HOT_PUT, COUNTER, MERGE, LOCK, MANY_LOCKS, JOBS, SLOW_JOBS, TPCC_SPREAD -> true;
      case TATP, TATP_GET, TATP_GET_BY -> true;
      default -> false;
    };
  }

  /** Whether the callers are the workers of a queue. */
  public boolean isJobs() {
    return needs().contains(Access.WORK);
  }

  /** Whether the callers are the terminals of a {@link TpccDriver}. */
  public boolean isTpcc() {
    return needs().contains(Access.TPCC);
  }

  /** Whether the callers are the terminals of a {@link TatpDriver}. */
  public boolean isTatp() {
    return needs().contains(Access.TATP_READ);
  }

  /** Whether the callers are the terminals of a {@link ColdDriver}. */
  public boolean isCold() {
    return needs().contains(Access.COLD_READ);
  }

  /** Whether a {@link WholeTableDriver} runs this workload. */
  public boolean isWhole() {
    return needs().contains(Access.WHOLE);
  }

  /** Whether the callers are terminals: threads that make blocking calls on tables. */
  public boolean hasTerminals() {
    return isTpcc() || isTatp() || isCold() || isWhole();
  }

  /** Whether this workload is for a client, on a host of its own. */
  public boolean isAtClient() {
    return this == TPCC_CLIENT || this == TATP_CLIENT || this == COLD_GET_CLIENT;
  }

  /** Whether {@link Target#fill} must be called before a round. */
  public boolean needsFilling() {
    return isJobs() || isWhole() || this == TABLE_INSERT || this == TABLE_LOOKUP;
  }

  /** Whether any replica may serve this workload: it names neither the leader nor a follower. */
  public boolean isForAnyReplica() {
    return this != FOLLOWER_GET && this != LEASE_GET && this != TPCC_FOLLOWERS;
  }

  private Set<Access> needs() {
    return switch (this) {
      case PUT, PUT_4K, HOT_PUT -> EnumSet.of(Access.PUT);
      case TABLE_INSERT -> EnumSet.of(Access.INSERT_ROW);
      case TABLE_LOOKUP -> EnumSet.of(Access.LOOK_UP_ROW);
      case JOBS, SLOW_JOBS -> EnumSet.of(Access.WORK);
      case TPCC, TPCC_FOLLOWERS, TPCC_SPREAD, TPCC_CLIENT -> EnumSet.of(Access.TPCC);
      case TATP, TATP_CLIENT -> EnumSet.of(Access.TATP, Access.TATP_READ);
      case TATP_GET, TATP_GET_BY -> EnumSet.of(Access.TATP_READ);
      case COLD_GET, COLD_GET_CLIENT, COLD_PAGE -> EnumSet.of(Access.COLD_READ);
      case COLD_UPDATE, COLD_READ_10, COLD_UPDATE_500 -> EnumSet.of(Access.COLD, Access.COLD_READ);
      case WHOLE_IMPORT, WHOLE_EXPORT, WHOLE_SUM, WHOLE_INDEX -> EnumSet.of(Access.WHOLE);
      case WHOLE_BACKFILL, WHOLE_REMOVE, WHOLE_PAGE -> EnumSet.of(Access.WHOLE);
      case COUNTER -> EnumSet.of(Access.ADD);
      case MERGE -> EnumSet.of(Access.MERGE);
      case TRANSFER_2, TRANSFER_6, TRANSFER_30 -> EnumSet.of(Access.TRANSFER);
      case SLOW_TRANSFER_2, SLOW_TRANSFER_6, SLOW_TRANSFER_30 -> EnumSet.of(Access.TRANSFER);
      case LOCK, MANY_LOCKS -> EnumSet.of(Access.LOCK);
      case GET, YCSB_C -> EnumSet.of(Access.GET);
      case FOLLOWER_GET -> EnumSet.of(Access.FOLLOWER_GET);
      case LEASE_GET -> EnumSet.of(Access.LEASE_GET);
      case BATCH -> EnumSet.of(Access.BATCH);
      case COMPARE_AND_SET -> EnumSet.of(Access.COMPARE_AND_SET);
      case SCAN -> EnumSet.of(Access.SCAN);
      case YCSB_A, YCSB_B, YCSB_F -> EnumSet.of(Access.GET, Access.PUT);
      case YCSB_E -> EnumSet.of(Access.SCAN, Access.PUT);
    };
  }

  /** Its name on the command line and in tables. */
  @Override
  public String toString() {
    return text;
  }
}
