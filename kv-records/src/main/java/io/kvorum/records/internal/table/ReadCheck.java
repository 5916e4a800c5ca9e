// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.listing.RangeReader;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a read of a table that was deleted, or that lacks rows because of a migration. A row that
 * is found is always right, so a usual read checks the schema only if it misses a row.
 */
public record ReadCheck(RowStore table) {

  /**
   * Makes a read by key.
   *
   * @param options null to read in the transaction, or by default
   */
  public <T extends @Nullable Object> T byKey(
      @Nullable Transaction tx,
      @Nullable ReadOptions options,
      Supplier<T> read,
      Predicate<T> isFound) {
    for (Schema known = table.schema.lastSeen(); ; ) {
      T result;
      try {
        result = read.get();
      } catch (CodecException perhapsReplaced) {
        table.schema.checkRead(readerOf(tx, options));
        throw perhapsReplaced;
      }
      MigrationState state = known.bindingMigration();
      if (isFound.test(result) && (state == null || state.allowsUseOf(table.name))) {
        return result;
      }
      Schema now = table.schema.checkRead(readerOf(tx, options));
      if (Objects.equals(now.incoming, known.incoming)) {
        return result;
      }
      known = now; // the copy may have ended between the two reads
    }
  }

  /** Reads a row and the schema at once, so that a miss costs no second round trip. */
  public <R> @Nullable R withSchema(TypedRows<R> rows, byte[] primaryKey) {
    List<@Nullable KeyValue> found =
        readerOf(null, null).entries(List.of(table.rowKey(primaryKey), table.schemaKey));
    KeyValue row = found.get(0);
    if (row == null) {
      table.schema.checkEntry(found.get(1), false);
      return null;
    }
    return byKey(null, null, () -> rows.decode(primaryKey, row.value()), any -> true);
  }

  private RangeReader readerOf(@Nullable Transaction tx, @Nullable ReadOptions options) {
    return options == null && tx != null
        ? new RangeReader.OfTransaction(tx, false)
        : new RangeReader.OfStore(table.kv, options == null ? DefaultRead.OPTIONS : options);
  }

  /** A table of a migration may have a part of its rows, now or in an earlier state. */
  RangeReader beforeListing(RangeReader reader) {
    Schema known = table.schema.lastSeen();
    boolean isNewest = reader instanceof RangeReader.OfStore of && DefaultRead.is(of.options());
    if (known.bindingMigration() == null && (isNewest || known.incoming == null)) {
      return reader;
    }
    RangeReader pinned = reader.pinned(Schema.allKeys(table.name));
    table.schema.checkRead(pinned);
    return pinned;
  }

  void atEntry(RangeReader reader, @Nullable KeyValue entry) {
    if (entry == null || entry.valueLength() == TwinRows.MOVED.length()) {
      table.schema.checkRead(reader);
    }
  }

  /** Keeps a feed from emptying its copy when the table is emptied. */
  public <K, V> FeedHandler<K, V> guard(FeedHandler<K, V> handler) {
    RangeReader newest = readerOf(null, ReadOptions.linearizable());
    return new FeedHandler<>() {
      @Override
      public long position() throws Exception {
        return handler.position();
      }

      @Override
      public void reload(Stream<MapChange<K, V>> entries, long position) throws Exception {
        table.schema.checkRead(newest);
        handler.reload(entries, position);
      }

      @Override
      public void apply(List<MapChange<K, V>> changes, long position) throws Exception {
        // A stored marker of a replaced row has an expiry.
        if (changes.stream().anyMatch(each -> each.isRemoval() || each.expiry().isPresent())) {
          table.schema.checkRead(newest);
        }
        handler.apply(changes, position);
      }
    };
  }
}
