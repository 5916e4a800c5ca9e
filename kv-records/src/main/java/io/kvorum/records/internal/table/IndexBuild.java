// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.StepQueue;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of one process in the build of one index. One thread. */
final class IndexBuild {

  /*
   * From the commit that adds an index to the schema, each write that creates a row, or changes its
   * indexed values or its expiry, writes those entries. So a step need only cover rows that exist: a
   * cursor measures them, and a transaction scans them, and writes their entries together with the
   * progress. Any process can continue from there.
   *
   * The build postpones leading rows that are about to expire, and works on the later rows. Only
   * this process knows of that work: the stored progress never passes a postponed row.
   *
   * A step's body runs while the step before it commits. Both would conflict on the progress, so then
   * only every other step stores it.
   */

  // Steps grow with the rows that are done, because only a long build gains from large ones.
  private static final int FIRST_ROWS = 500;
  private static final int STEP_ROWS = 1_000;

  /**
   * The rows of a step.
   *
   * @param rest the ranges that are left before the step
   * @param part the place in that list of the range with these rows
   * @param rows from the first listed key to the last; null if the range has no row
   * @param next the first key that is not listed; null at the end of the range
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Listed(
      List<KeyRange> rest,
      int part,
      @Nullable KeyRange rows,
      byte @Nullable [] next,
      PlainRows plain) {
    static Listed of(List<KeyRange> rest, int part, RowScan.Page page, ComputedFields computed) {
      List<KeyValue> rows = page.rows();
      PlainRows plain = PlainRows.of(rows, computed);
      if (rows.isEmpty()) {
        return new Listed(rest, part, null, null, plain);
      }
      rows.forEach(KeyValue::value); // refuses a large value, which no table has written
      byte[] end = KeyRange.only(rows.get(rows.size() - 1).key()).end();
      return new Listed(rest, part, KeyRange.of(rows.get(0).key(), end), page.next(), plain);
    }

    /** The ranges that are left when its part goes on at a key; null for the end of the part. */
    List<KeyRange> restFrom(byte @Nullable [] key) {
      List<KeyRange> left = new ArrayList<>(rest);
      KeyRange own = left.remove(part);
      if (key != null) {
        left.add(part, KeyRange.of(key, own.end()));
      }
      return left;
    }
  }

  /**
   * The state after a step.
   *
   * @param progress as it is stored
   * @param rest the ranges that are left, at most two; none if the index is ready
   * @param step null if another process has made the step
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Outcome(
      byte @Nullable [] progress, List<KeyRange> rest, @Nullable BuildStep step) {}

  private final RowStore table;
  private final Index index;
  private final RowCodec<?> codec;
  private final RowScan scan;
  private final KeyRange rows;
  private final StepLoop loop;
  private Outcome last = new Outcome(null, List.of(), null);
  private volatile boolean mayChangeRows;
  private long rowsDone;

  IndexBuild(RowStore table, Index index, RowCodec<?> codec) {
    this.table = table;
    this.index = index;
    this.codec = codec;
    scan = new RowScan(table);
    rows = scan.presentRows();
    String work = "the build of index \"" + index.name() + "\" of table \"" + table.name + "\"";
    loop = new StepLoop(table.kv, work, STEP_ROWS, BuildStep.BYTES).resumable();
  }

  /** Returns when the index is ready. */
  void run() {
    last = startingAt(loop.read(() -> table.kv.get(index.progressKey())));
    try (StepQueue steps = new StepQueue(loop)) {
      boolean isStoring = false; // whether a step under way stores the progress
      for (Outcome planned = last; !planned.rest().isEmpty(); ) {
        Outcome before = planned;
        Listed listed = loop.read(() -> list(before.rest()));
        List<KeyRange> rest = listed.restFrom(listed.next());
        boolean stores = !isStoring || rest.isEmpty();
        boolean isUnderWay =
            steps.add(
                (tx, room) -> step(tx, room, before.progress(), listed, stores),
                done -> advance(done) && done.rest().equals(rest));
        if (isUnderWay && rest.isEmpty()) {
          boolean _ = steps.finish();
          isUnderWay = false;
        }
        isStoring = isUnderWay && stores;
        planned =
            isUnderWay
                ? new Outcome(stores ? rest.getFirst().start() : before.progress(), rest, null)
                : last;
      }
    }
    loop.finished();
  }

  /* False if another process has made the step. */
  private boolean advance(Outcome done) {
    last = done;
    BuildStep step = done.step();
    if (step == null) {
      return false;
    }
    rowsDone += step.rows();
    if (step.wantsToChangeRows()) {
      new BuildCheck(table, index, codec).run(rows);
      mayChangeRows = true;
    }
    return true;
  }

  private Outcome startingAt(byte @Nullable [] progress) {
    return new Outcome(progress, List.of(rows.intersection(KeyRange.from(progress))), null);
  }

  private Listed list(List<KeyRange> rest) {
    int maxRows = (int) Math.min(loop.size(), Math.max(FIRST_ROWS, rowsDone / 2));
    ComputedFields computed = new ComputedFields(table, table.schema.lastSeen(), index, codec);
    KeyRange first = rest.get(0);
    RowScan.Page page = scan.pageUnlessExpiring(first, maxRows);
    if (page != null) {
      return Listed.of(rest, 0, page, computed);
    }
    // Work on the rows after the expiring ones, unless no other row is left.
    byte[] lasting = rest.size() == 1 ? scan.afterExpiring(first) : null;
    List<KeyRange> parts =
        lasting == null
            ? rest
            : List.of(KeyRange.of(first.start(), lasting), KeyRange.of(lasting, first.end()));
    int part = parts.size() - 1;
    return Listed.of(parts, part, scan.page(parts.get(part), maxRows), computed);
  }

  private Outcome step(
      Transaction tx, Step room, byte @Nullable [] expected, Listed listed, boolean stores) {
    Schema schema = table.schema.read(tx);
    Index current = schema.indexes.get(index.name());
    if (current == null || !current.id().equals(index.id())) {
      throw new SchemaException(
          table.name, "another process dropped index \"" + index.name() + "\" during its build");
    } else if (current.isReady()) {
      return new Outcome(null, List.of(), null);
    }
    byte[] progress = stores ? tx.get(index.progressKey()) : expected;
    if (!Arrays.equals(progress, expected)) {
      return startingAt(progress);
    }
    BuildStep step = new BuildStep(table, tx, schema, index, codec, mayChangeRows);
    byte[] reached = indexRows(tx, room, step, listed);
    step.writeEntries();
    List<KeyRange> rest = listed.restFrom(reached);
    if (!stores) {
      return new Outcome(expected, rest, step);
    } else if (rest.isEmpty()) {
      tx.delete(index.progressKey());
      table.schema.change(tx, changed -> changed.indexes.put(index.name(), index.ready()));
      return new Outcome(null, rest, step);
    }
    byte[] next = requireNonNull(rest.get(0).start());
    tx.put(index.progressKey(), next);
    return new Outcome(next, rest, step);
  }

  /** Returns the key at which the range goes on; null at its end. */
  private byte @Nullable [] indexRows(Transaction tx, Step room, BuildStep step, Listed listed) {
    KeyRange range = listed.rows();
    List<KeyValue> found = range == null ? List.of() : tx.scan(range, room.maxItems());
    for (KeyValue row : found) {
      long before = step.bytes();
      if (!room.admit() || !step.add(row, listed.plain())) {
        return row.key();
      }
      room.addBytes(step.bytes() - before);
    }
    if (range == null || found.size() < room.maxItems()) {
      return listed.next();
    }
    byte[] behind = KeyRange.only(found.get(found.size() - 1).key()).end();
    return Arrays.equals(behind, range.end()) ? listed.next() : behind;
  }
}
