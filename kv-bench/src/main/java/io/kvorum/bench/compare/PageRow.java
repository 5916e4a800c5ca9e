// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;

/** The cases whose figures are published. */
enum PageRow {
  ROW_BY_KEY("a row by its key", Workload.TATP_GET, 18),
  TATP("TATP mix (80 % reads)", Workload.TATP, 18),
  TATP_CLIENT("TATP mix at a client", Workload.TATP_CLIENT, 18),
  TPCC("TPC-C mix", Workload.TPCC_SPREAD, 8),
  TPCC_LEADER("TPC-C mix at the leader", Workload.TPCC, 8),
  TPCC_CLIENT("TPC-C mix at a client", Workload.TPCC_CLIENT, 8),
  JOBS("jobs, 24 workers", Workload.JOBS, 24),
  COLD_GET("a cold row by its key", Workload.COLD_GET, 64),
  COLD_WRITE("read ten cold rows and write one", Workload.COLD_READ_10, 32),
  IMPORT("rows imported", Workload.WHOLE_IMPORT, 1),
  EXPORT("rows exported", Workload.WHOLE_EXPORT, 1),
  SUM("rows added up", Workload.WHOLE_SUM, 1),
  INDEX("rows indexed", Workload.WHOLE_INDEX, 1),
  BACKFILL("rows changed by a backfill", Workload.WHOLE_BACKFILL, 1),
  REMOVAL("rows removed", Workload.WHOLE_REMOVE, 1),
  PAGE("pages of 20 by an index", Workload.WHOLE_PAGE, 1),
  GET("gets, 24 in flight", Workload.GET, 24),
  PUT("puts, 24 in flight", Workload.PUT, 24),
  MANY_PUTS("puts, 192 in flight", Workload.PUT, 192);

  /** Ends the title of a row in the settings that the manual recommends across zones. */
  static final String RECOMMENDED = ", recommended settings";

  private final String title;
  private final Workload workload;
  private final int callers;

  PageRow(String title, Workload workload, int callers) {
    this.title = title;
    this.workload = workload;
    this.callers = callers;
  }

  /** As {@link Cases#brief}. */
  boolean isBrief() {
    return this == ROW_BY_KEY || this == GET;
  }

  String title() {
    return title;
  }

  String title(PeerSystem setting) {
    return title + (setting == PeerSystem.KVORUM_LOCAL ? RECOMMENDED : "");
  }

  LoadCase load() {
    return LoadCase.closed(workload, callers);
  }
}
