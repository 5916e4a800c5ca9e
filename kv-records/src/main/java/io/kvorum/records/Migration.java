// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import java.util.List;

/**
 * Moves the rows of a table to a new table with another key or record, while the service runs. The
 * store keeps the {@link Phase}. So any instance may make any call, several at once, and again
 * after a failure. The calls block, and cannot be part of a transaction. Thread-safe.
 *
 * <pre>{@code
 * Table<Long, Member> members = Table.builder("members", Member.class, "id", Long.class).open(kv);
 * Table<String, Account> accounts =
 *     Table.builder("accounts", Account.class, "email", String.class)
 *         .uniqueIndex("by-id", "id")
 *         .migratedFrom(members, Account::of, Account::toMember)
 *         .usesOldTable() // a later release: usesNewTable()
 *         .open(kv);
 * Migration migration = accounts.migration(); // start(), then complete() or rollBack()
 * }</pre>
 *
 * <p>From {@link #start} on, each write changes both tables in one commit. It fails if the other
 * table cannot hold the row: with {@link DuplicateKeyException} for a collision, and otherwise with
 * {@link io.kvorum.api.InvalidArgumentException}. Until the migration is complete or rolled back,
 * an instance that does not declare it gets {@link SchemaException} for each write. So does any use
 * of a table that lacks rows, but a read by key may still return a row that is current. A feed of
 * such a table waits, and keeps its copy. {@code kv tables put}, {@code delete} and {@code import}
 * count as instances without the declaration.
 *
 * <p><b>Backfills.</b> A backfill that is complete on one table counts as complete on the other.
 * One that is not complete can go on only on its own table, and {@link #complete} or {@link
 * #rollBack} refuses to give that table up. A rollback forgets a backfill that has only set values
 * that the old rows cannot hold, so it runs again, with any other writes of its action. If a
 * backfill has set such values and has changed old rows too, or has run on the old table, each call
 * with its name throws {@link SchemaException} after a rollback.
 *
 * <p>Both rows have the same expiry, and both count towards the limits of their transaction. A
 * table is in one running migration at a time.
 *
 * @see Table.Builder#migratedFrom
 * @since 0.11
 */
public interface Migration {

  /** How far a migration has come. */
  enum Phase {
    /** Only the old table can be used, also by instances that do not declare the migration. */
    DECLARED,
    /** Only the old table can be used. A call of {@link #start} is running, or has failed. */
    COPYING,
    /** Both tables have all rows, and both can be used. */
    READY,
    /** Only the new table can be used. A call of {@link #complete} is running, or has failed. */
    COMPLETING,
    /** Only the new table can be used, also by instances that do not declare the migration. */
    COMPLETE,
    /** Only the old table can be used. A call of {@link #rollBack} is running, or has failed. */
    ROLLING_BACK
  }

  /** Returns the stored phase. */
  Phase phase();

  /**
   * Returns a line for each row that {@link #start} could not copy now, as {@link
   * MigrationException#problems} does. Writes nothing, and so keeps no instance from writing. It
   * does not check the store's limit on the size of a row. Empty once {@link #complete} has begun
   * to delete the old rows.
   *
   * @throws SchemaException if the old table still waits for the rows of an earlier migration
   * @since 0.12
   */
  List<String> dryRun();

  /**
   * Copies the rows to the new table, compares both tables, and reaches {@link Phase#READY}. In
   * that phase or a later one, the call does nothing.
   *
   * @throws MigrationException with all rows that cannot be copied. Correct them in the old table,
   *     or deploy a corrected mapping to all instances, and call again. That call copies each row
   *     again that the present mapping maps differently
   * @throws SchemaException during a rollback, or if one of the tables is in another migration
   */
  void start();

  /**
   * Compares both tables once more, and deletes the rows of the old table. This cannot be rolled
   * back. The old table can still be opened, but refuses all reads and writes.
   *
   * <p>The old table keeps its schema, so that an outdated instance cannot create it anew. Once no
   * instance declares the old table, {@code kv tables drop} may delete it.
   *
   * @throws MigrationException with the rows in which the tables differ; nothing is deleted. Write
   *     each of these rows once more, and call again
   * @throws SchemaException unless {@link #start} has succeeded; if a backfill of the old table is
   *     not complete; or if a unique index of the old table would end. The new table continues such
   *     an index with a unique index of the same name, or with a key or a unique index on some of
   *     the same fields. To end it, call {@link Table#dropIndex} on the old table
   */
  void complete();

  /**
   * Deletes the rows of the new table, and returns to {@link Phase#DECLARED}. The old table has all
   * writes, as far as its record can hold them.
   *
   * @throws SchemaException once {@link #complete} has begun to delete rows; or if a backfill of
   *     the new table is not complete, unless the rollback would forget it
   */
  void rollBack();
}
