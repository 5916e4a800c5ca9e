// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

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
   * Copies the rows to the new table, compares both tables, and reaches {@link Phase#READY}. In
   * that phase or a later one, the call does nothing.
   *
   * @throws MigrationException with all rows that cannot be copied. Correct them in the old table,
   *     and call again
   * @throws SchemaException during a rollback, or if one of the tables is in another migration
   */
  void start();

  /**
   * Compares both tables once more, and deletes the rows of the old table. This cannot be rolled
   * back. The old table can still be opened, but refuses all reads and writes.
   *
   * <p>The old table keeps its schema, so that an outdated instance cannot create it anew. For 30
   * days it also keeps an empty marker for each row. Once no instance declares the old table, it
   * may be deleted with {@code deletePrefix}.
   *
   * @throws MigrationException with the rows in which the tables differ; nothing is deleted. Write
   *     each of these rows once more, and call again
   * @throws SchemaException unless {@link #start} has succeeded
   */
  void complete();

  /**
   * Deletes the rows of the new table, and returns to {@link Phase#DECLARED}. The old table has all
   * writes, as far as its record can hold them.
   *
   * @throws SchemaException once {@link #complete} has begun to delete rows
   */
  void rollBack();
}
