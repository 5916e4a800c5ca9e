// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Spools rows in runs, each in the order of its keys, so that the rows of a step share blocks of
 * the store. A sort of the whole file would scatter the entries of an index that follows the file's
 * order, such as one by time. One thread.
 */
final class SortedRuns implements AutoCloseable {

  private static final int RUN_BYTES = 8 << 20;
  private static final int ROW_OVERHEAD = 64;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Row(byte[] key, byte[] change) {}

  private final RowSpool spool = new RowSpool();
  private final List<Row> run = new ArrayList<>();
  private long runBytes;

  SortedRuns() throws IOException {}

  void add(byte[] key, RowSpool.Change change) {
    Row row = new Row(key, change.encoded());
    run.add(row);
    runBytes += ROW_OVERHEAD + key.length + row.change().length;
    if (runBytes >= RUN_BYTES) {
      endRun();
    }
  }

  /** Follows the last row. */
  void forEach(Consumer<RowSpool.Change> reader) {
    endRun();
    spool.forEach(reader);
  }

  private void endRun() {
    run.sort(Comparator.comparing(Row::key, Arrays::compareUnsigned));
    run.forEach(row -> spool.add(row.change()));
    run.clear();
    runBytes = 0;
  }

  @Override
  public void close() throws IOException {
    spool.close();
  }
}
