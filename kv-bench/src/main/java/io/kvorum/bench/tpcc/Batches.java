// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.tpcc;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Collects initial rows into batches of up to 500 rows of one table. Not thread-safe. */
public final class Batches {

  private static final int BATCH_ROWS = 500;

  private final Consumer<List<Record>> sink;
  private final Map<Class<?>, List<Record>> open = new LinkedHashMap<>();
  private long rows;

  public Batches(Consumer<List<Record>> sink) {
    this.sink = sink;
  }

  /** Adds a row, and hands its batch to the sink if that is full. */
  public void add(Record row) {
    rows++;
    List<Record> batch = open.computeIfAbsent(row.getClass(), any -> new ArrayList<>());
    batch.add(row);
    if (batch.size() == BATCH_ROWS) {
      sink.accept(batch);
      open.remove(row.getClass());
    }
  }

  /** The rows that were added so far. */
  long rows() {
    return rows;
  }

  /** Hands the remaining batches to the sink, and returns the number of all rows. */
  public long finish() {
    open.values().forEach(sink);
    return rows;
  }
}
