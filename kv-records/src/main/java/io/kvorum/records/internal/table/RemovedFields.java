// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.Shape;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code Table.eraseRemovedFields}.
 *
 * @param row the caller's record. A field that it has taken up again keeps its values
 */
public record RemovedFields(RowStore table, Binding.OfRecord row) {
  private static final int STEP_ROWS = 100;

  /** Returns the number of changed rows. */
  public long erase() {
    RowScan scan = new RowScan(table);
    AtomicLong changed = new AtomicLong();
    Shape shape = table.kv.transact(tx -> table.schema.read(tx).checkHasAllRows()).row;
    var _ =
        scan.check(
            "erasing the removed fields of table \"" + table.name + "\"",
            scan.presentRows(),
            (tx, isHeartbeatDue) -> true,
            page ->
                page.stream()
                    .filter(stored -> hasValues(shape, stored))
                    .map(stored -> table.primaryKey(stored.key()))
                    .gather(Gatherers.windowFixed(STEP_ROWS))
                    .forEach(keys -> changed.addAndGet(table.kv.transact(tx -> erase(tx, keys)))));
    return changed.get();
  }

  private boolean hasValues(Shape shape, KeyValue stored) {
    try {
      Map<String, Object> tree = Json.parse(stored.value());
      return !tree.equals(without(shape, List.of(), tree));
    } catch (IllegalArgumentException e) {
      throw new CodecException("value", stored.key(), e);
    }
  }

  private long erase(Transaction tx, List<byte[]> keys) {
    table.prefetch.rows(tx, keys::stream);
    long changed = 0;
    for (byte[] key : keys) {
      RowWrite stored = table.read(tx, key);
      RowWrite.Edit edit = (shape, old) -> Json.object(without(shape, List.of(), old));
      changed += stored.exists() && stored.write(edit, Expiry.KEPT) ? 1 : 0;
    }
    return changed;
  }

  private @Nullable Object without(
      @Nullable Shape shape, List<String> path, @Nullable Object node) {
    if (shape == null) {
      return node;
    } else if (shape.isRemoved && !row.declares(path)) {
      return shape.defaultValue;
    } else if (node instanceof List<?> elements) {
      List<String> below = below(path, Shape.ELEMENTS);
      return elements.stream().map(each -> without(shape.element, below, each)).toList();
    } else if (!(node instanceof Map<?, ?>)) {
      return node;
    }
    Map<String, Object> erased = new LinkedHashMap<>(Json.object(node));
    erased.replaceAll((name, value) ->
        shape.element != null
            ? without(shape.element, below(path, Shape.ELEMENTS), value)
            : without(shape.fields.get(name), below(path, name), value));
    return erased;
  }

  private static List<String> below(List<String> path, String step) {
    return Stream.concat(path.stream(), Stream.of(step)).toList();
  }
}
