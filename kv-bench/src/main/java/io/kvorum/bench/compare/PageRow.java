// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.Workload;
import java.util.List;
import java.util.stream.Stream;

/** The cases whose figures are published, in the order of the page. */
enum PageRow {
  GET("gets, 24 in flight", Workload.GET, 24),
  YCSB_B("YCSB B (95 % gets), 24 in flight", Workload.YCSB_B, 24),
  PUT("puts, 24 in flight", Workload.PUT, 24),
  MANY_PUTS("puts, 192 in flight", Workload.PUT, 192),
  ROW_BY_KEY("a row by its key", Workload.TATP_GET, 18),
  ROW_BY_INDEX("a row by a unique index", Workload.TATP_GET_BY, 18),
  TATP("TATP mix (80 % reads)", Workload.TATP, 18),
  TATP_CLIENT("TATP mix at a client", Workload.TATP_CLIENT, 18),
  TPCC("TPC-C mix", Workload.TPCC_SPREAD, 8),
  TPCC_LEADER("TPC-C mix at the leader", Workload.TPCC, 8),
  TPCC_CLIENT("TPC-C mix at a client", Workload.TPCC_CLIENT, 8);

  private final String title;
  private final Workload workload;
  private final int callers;

  PageRow(String title, Workload workload, int callers) {
    this.title = title;
    this.workload = workload;
    this.callers = callers;
  }

  /** The rows of a part; none if it has no table. */
  static List<PageRow> of(PagePart part) {
    return Stream.of(values()).filter(row -> part.cases().all().contains(row.load())).toList();
  }

  static List<LoadCase> loads(PageRow... rows) {
    return Stream.of(rows).map(PageRow::load).toList();
  }

  String title() {
    return title;
  }

  String title(boolean localReads) {
    return title + (localReads ? ", local reads" : "");
  }

  LoadCase load() {
    return LoadCase.closed(workload, callers);
  }
}
