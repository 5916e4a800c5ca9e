// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * What this instance knows of the migrations of one table. It exists before the table is open,
 * because a migration from the table may be declared by then. Thread-safe.
 */
public final class MigrationLinks {
  /** The declared migrations, by the name of their other table. */
  final Map<String, TwinRows<?, ?>> twins = new ConcurrentHashMap<>();

  /** Each waits for a table that opens in the background, and that is migrated from this one. */
  private final Queue<Runnable> expected = new ConcurrentLinkedQueue<>();

  /** The id of the schema that this instance has created, until it writes a row. */
  private volatile @Nullable String unusedId;

  /** For each run of the transaction that opens the table. */
  public void noteOpen(Schema schema) {
    if (schema.isNew()) {
      unusedId = schema.id;
    }
  }

  void noteWrite() {
    if (unusedId != null) {
      unusedId = null;
    }
  }

  /** Whether this instance has created the table, and has not written it. */
  boolean isUnused(Schema schema) {
    return schema.id.equals(unusedId);
  }

  public void expect(Runnable awaitOpen) {
    expected.add(awaitOpen);
  }

  public boolean isExpecting() {
    return !expected.isEmpty();
  }

  /** Waits for the expected tables, and throws as their calls do. */
  public void awaitExpected() {
    for (Runnable awaitOpen : List.copyOf(expected)) {
      awaitOpen.run();
      expected.remove(awaitOpen);
    }
  }
}
