// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.RetryLoop;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Schema;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Whether the stored phases of migrations let this instance use a table. Thread-safe. */
public final class PhaseCheck {
  /** How long another instance may take from creating an old table to declaring its migration. */
  private static final Duration DECLARATION = Duration.ofSeconds(3);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final RowStore table;
  private final @Nullable RowStore used;
  private final AtomicBoolean isPolling = new AtomicBoolean();
  private volatile boolean hasPassed;

  /**
   * @param used the table of this table's migration that the release uses; null if it does not say
   */
  public PhaseCheck(RowStore table, @Nullable RowStore used) {
    this.table = table;
    this.used = used;
  }

  /**
   * Learns what the declaration has stored. Of the instances that start together on a new store,
   * only the one that has created the old table knows that no call is needed. The others wait for
   * its word.
   */
  public void afterDeclaration(RowStore source) {
    long end = System.nanoTime() + DECLARATION.toNanos();
    MigrationState first = MigrationState.declared(source.name, table.name);
    try {
      while (first.equals(table.schema.newest().incoming)
          && table.equals(used)
          && end - System.nanoTime() > 0
          && !table.kv.transact(source::hasRows)) {
        Blocking.sleep(POLL_NANOS, () -> false);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while opening table \"" + table.name + "\"", e);
    }
    var _ = source.schema.newest();
  }

  /** Reads the store, and throws {@link SchemaException} if a phase does not allow the use. */
  public void check() {
    check(SchemaGuard::newest);
  }

  /** Refuses until the check has passed once. Never blocks: the reads happen in the background. */
  public void requirePassed() {
    if (hasPassed) {
      return;
    }
    try {
      check(SchemaGuard::lastSeen);
      hasPassed = true;
    } catch (SchemaException refusal) {
      if (!isPolling.getAndSet(true)) {
        RetryLoop.start("kvorum-phase-" + table.name, table.kv, this::poll);
      }
      throw new UnavailableException(
          "table \"" + table.name + "\" is not open to this release: " + refusal.getMessage(),
          refusal);
    }
  }

  private void poll(RetryLoop loop) {
    check();
    hasPassed = true;
    loop.close();
  }

  private void check(Function<SchemaGuard, Schema> reader) {
    Schema schema = reader.apply(table.schema);
    MigrationState state = schema.bindingMigration();
    if (state != null
        && !table.links.twins.containsKey(state.otherThan(table.name))
        && !(state.from().equals(table.name) && table.links.isExpecting())) {
      schema.checkHasAllRows();
      throw table.undeclared(state);
    } else if (used != null) {
      reader.apply(used.schema).checkHasAllRows();
    }
  }
}
