// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.listing.ListingOwner;
import io.kvorum.api.internal.listing.RangeReader;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks and removes the rows of a listing. It shares the listing's parser, which remembers recent
 * rows.
 */
record RowRemover(RowStore table, Function<byte[], Map<String, Object>> parser)
    implements ListingOwner {
  @Override
  public ReplicatedKv store() {
    return table.kv;
  }

  @Override
  public RangeReader checked(RangeReader reader) {
    return new ReadCheck(table).beforeListing(reader);
  }

  @Override
  public void confirm(RangeReader reader, @Nullable KeyValue entry) {
    new ReadCheck(table).atEntry(reader, entry);
  }

  @Override
  public void prefetchRemovals(Transaction tx, Supplier<Stream<KeyValue>> rows) {
    table.prefetch.removals(tx, rows, parser);
  }

  @Override
  public List<byte[]> remove(Transaction tx, byte[] key) {
    RowWrite row = table.read(tx, table.primaryKey(key));
    return row.exists() ? row.remove(parser) : List.of();
  }
}
