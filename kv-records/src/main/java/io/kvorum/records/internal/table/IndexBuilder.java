// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.schema.DeclaredIndex;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds and drops the indexes of a table while other processes write to it. */
public final class IndexBuilder {

  /*
   * From the commit that adds an index to the schema, each write that creates a row, or changes its
   * indexed values or its expiry, writes those entries. So the build needs no protection against
   * phantoms: it lists rows outside a transaction, and a transaction then adds the entries that are
   * still missing, together with the position reached. Any process can continue from there.
   * It ends at the row that was last when it began, or it might never catch up with rising keys.
   */

  private static final Logger LOG = LoggerFactory.getLogger(IndexBuilder.class);

  private static final int STEP_ROWS = 500;
  private static final int STEP_BYTES = 1 << 20;

  /** The longest keys still fit one write. */
  private static final int DELETED_AT_ONCE = 250;

  /** Enough to shrink a step to one row, and to outlast an election. */
  private static final int MAX_FAILURES_IN_A_ROW = 6;

  private final RowStore table;
  private final ReplicatedKv kv;

  public IndexBuilder(RowStore table) {
    this.table = table;
    this.kv = table.kv;
  }

  /** Returns when the index is ready. Drops it if the rows do not allow it. */
  public void build(DeclaredIndex declared, RowCodec<?> codec) {
    Schema schema = kv.transact(tx -> table.changeSchema(tx, declared::register));
    Index index = requireNonNull(schema.indexes.get(declared.name()));
    if (index.isReady()) {
      return;
    }
    KeyRange rows = presentRows();
    int failures = 0;
    boolean mayChangeRows = false;
    long mismatches = 0;
    Outcome last = new Outcome(false, STEP_ROWS, false, 0);
    while (!last.isReady()) {
      try {
        if (last.needsCheck() && !mayChangeRows) {
          new BuildCheck(table, index, codec).run(rows);
          mayChangeRows = true;
        }
        int maxRows = Math.max(1, last.nextRows() >> (2 * failures));
        last = step(index, codec, rows, maxRows, mayChangeRows);
        mismatches += last.mismatches();
        failures = 0;
      } catch (ConflictException | TryLaterException | OutcomeUnknownException e) {
        if (++failures == MAX_FAILURES_IN_A_ROW) {
          throw e;
        }
        pause(e);
      } catch (DuplicateKeyException | InvalidArgumentException | CodecException e) {
        drop(index.name(), index::equals);
        throw e instanceof DuplicateKeyException first
            ? new DuplicateKeyException(first, schema.describe(index).fields())
            : e;
      }
    }
    if (mismatches > 0) {
      LOG.warn(
          "index \"{}\" of table \"{}\" lists {} rows by their stored values, which the constructor"
              + " of {} reads differently. To overwrite those values, call"
              + " table.backfill(\"store-{}\", (tx, row) -> table.in(tx).update(row.{}(), same ->"
              + " same))",
          index.name(),
          table.name,
          mismatches,
          codec.type().getSimpleName(),
          index.name(),
          codec.binding().fields().stream()
              .filter(field -> field.storedName().equals(schema.keyField()))
              .findFirst()
              .orElseThrow()
              .name());
    }
  }

  private KeyRange presentRows() {
    List<KeyValue> last = kv.reverseScan(KeyRange.prefix(table.rowPrefix), 1);
    byte[] end = last.isEmpty() ? table.rowPrefix : KeyRange.only(last.get(0).key()).end();
    return KeyRange.of(table.rowPrefix, end);
  }

  private static void pause(KvException failure) {
    try {
      Thread.sleep(failure instanceof TryLaterException later ? later.retryAfter().toMillis() : 1);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure;
    }
  }

  private Outcome step(
      Index index, RowCodec<?> codec, KeyRange rows, int maxRows, boolean mayChangeRows) {
    byte[] progress = kv.get(index.progressKey());
    KeyRange rest = rows.intersection(KeyRange.from(progress));
    List<byte[]> keys = new ArrayList<>();
    Set<ByteBuffer> expiring = new HashSet<>();
    byte[] next = null;
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(rest))) {
      for (long bytes = 0; next == null && cursor.next(); ) {
        if (keys.size() == maxRows || bytes >= STEP_BYTES) {
          next = cursor.key();
        } else {
          keys.add(cursor.key());
          bytes += cursor.key().length + cursor.value().length;
          if (cursor.expireAt() != 0) {
            expiring.add(ByteBuffer.wrap(cursor.key()));
          }
        }
      }
    }
    byte[] unlisted = next;
    return kv.transact(
        tx -> {
          Schema schema = table.schema(tx.get(table.schemaKey));
          Index current = schema.indexes.get(index.name());
          if (current == null || !current.id().equals(index.id())) {
            throw new SchemaException(
                table.name,
                "another process dropped index \"" + index.name() + "\" during its build");
          } else if (current.isReady() || !Arrays.equals(tx.get(index.progressKey()), progress)) {
            return new Outcome(
                current.isReady(), maxRows, false, 0); // another process has made this step
          }
          List<KeyValue> found = tx.getAll(keys);
          BuildStep step = new BuildStep(table, tx, schema, index, codec, mayChangeRows);
          int done = 0;
          while (done < found.size() && !step.isFull() && step.add(found.get(done))) {
            done++;
          }
          step.writeEntries(expiring);
          boolean isCut = done < found.size();
          byte[] reached = isCut ? found.get(done).key() : unlisted;
          if (reached == null) {
            tx.delete(index.progressKey());
            table.changeSchema(tx, changed -> changed.indexes.put(index.name(), index.ready()));
          } else {
            tx.put(index.progressKey(), reached);
          }
          int nextRows = Math.min(STEP_ROWS, 4 * (step.isFull() ? done : maxRows));
          return new Outcome(reached == null, nextRows, isCut && !step.isFull(), step.mismatches());
        });
  }

  /** Drops an index if it exists and meets the condition. */
  public boolean drop(String name, Predicate<Index> condition) {
    boolean isDropped =
        kv.transact(
            tx -> {
              Index index = table.schema(tx.get(table.schemaKey)).indexes.get(name);
              if (index == null || !condition.test(index)) {
                return false;
              }
              tx.delete(index.progressKey());
              table.changeSchema(
                  tx,
                  schema -> {
                    schema.indexes.remove(name);
                    schema.dropped.add(index.id());
                  });
              return true;
            });
    deleteDropped();
    return isDropped;
  }

  /** Deletes the entries of dropped indexes, also those that a crashed process has left. */
  public void deleteDropped() {
    for (String id : table.schema(kv.get(table.schemaKey)).dropped) {
      deleteEntries(Index.prefix(table.name, id));
      kv.transact(tx -> table.changeSchema(tx, schema -> schema.dropped.remove(id)));
    }
  }

  private void deleteEntries(byte[] prefix) {
    try {
      kv.deletePrefix(prefix);
    } catch (UnsupportedOperationException onGuardedStore) {
      KvListing<KeyValue> entries = kv.entries(KeyRange.prefix(prefix));
      String token = null;
      do {
        KvPage<KeyValue> page = entries.page(token, DELETED_AT_ONCE);
        if (!page.items().isEmpty()) {
          kv.write(page.items().stream().map(entry -> Mutation.delete(entry.key())).toList());
        }
        token = page.next();
      } while (token != null);
    }
  }

  /**
   * The result of a step.
   *
   * @param nextRows how many rows the next step lists: few, if each has many entries
   * @param needsCheck whether the step has ended before a row that it was not allowed to change
   */
  private record Outcome(boolean isReady, int nextRows, boolean needsCheck, int mismatches) {}
}
