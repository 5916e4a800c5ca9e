// SPDX-License-Identifier: Apache-2.0
/**
 * The rows of a table and their index entries.
 *
 * <h2>Stored format</h2>
 *
 * <p>These keys follow the table's name and a slash. {@link io.kvorum.records.internal.schema}
 * specifies the schema, its versions and the JSON.
 *
 * <pre>{@code
 * row/key            the row as a JSON object; a field has the first name that it ever had
 * index/ID/entry     key
 * build/ID           the store key of the next row to index
 * build/rename       a UUID, which expires unless the check of a corrected rename renews it
 * backfill/NAME      {"rows":handled,"rest":[{"from":HEX,"to":HEX},...]}: the ranges of store keys
 *                    that are left, in their order of work; none if the backfill is complete;
 *                    perhaps also "marks":[NAME], see BackfillState.Mark
 *   key   := the text of a String or UUID | the bytes of Codec.ofRecord
 *          | 19 digits of a number | "-" and 19 digits of a negative number plus 2^63
 *   entry := value+ key, without key if the index is unique and no value is null
 *   value := 00 for null | 01, the sort key with each 00 as 00 FF, 00 01
 * }</pre>
 *
 * <p>A table that a migration has replaced has only its schema. Release 0.11 has left the empty
 * object in the place of each row, with an expiry.
 *
 * <p>A row has one entry in each index, with the row's expiry. If a path has "[]", the row has an
 * entry for each different value of its elements, and none if the collection is empty or null.
 * These are at most 1,000, with at most 1 MiB of keys and values. With "lower", a text is first
 * mapped by the table in {@code LowerCase}.
 *
 * <p>Sort keys are the bytes of {@link io.kvorum.api.Codec}: {@code int64} for whole numbers, years
 * and the nanosecond of a day, {@code decimal} also for {@code BigInteger}, {@code float64} also
 * for floats, {@code instant} for all dates with a time, {@code date} also for the first day of a
 * {@code YearMonth}, and {@code utf8} also for enums and {@code MonthDay}. False is 01, and true is
 * 02.
 *
 * <h2>Writes and indexes</h2>
 *
 * <p>A write that fails leaves its row and all entries as they were, because the body may catch the
 * error and commit. It first takes the room for each entry in the transaction, and then writes the
 * row.
 *
 * <p>A row has a set of entries in each index, and a write changes only the difference between the
 * old and the new set ({@code RowChange}). One {@code []} for each index avoids a product of lists.
 * The limit on a row's entries keeps its write within one transaction. A step of a build ends after
 * 1,000 rows, or about 2,000 entries.
 *
 * <p>{@code lower()} has its own table of letters. With the JDK's table, two instances on different
 * JDKs could compute different entries for one row, and one would never delete those of the other.
 *
 * <p>An index can use only functions that are part of the format. So a build can index a value that
 * a constructor computes only by storing it. A reader's constructor may discard information, so the
 * build only fills gaps. Before it changes a row, it looks for duplicates among fingerprints of the
 * resulting entries, in passes of 16 MiB.
 *
 * <p>A duplicate ends the build of a unique index and drops it, so the index never <a
 * href="https://github.com/FoundationDB/fdb-record-layer/issues/1371">becomes readable despite
 * duplicates</a>. Entries are stored under an id that is never reused, so <a
 * href="https://github.com/FoundationDB/fdb-record-layer/pull/1055">reusing an index name</a> is
 * safe. The links describe these problems in FoundationDB's Record Layer.
 *
 * <h2>Index builds and backfills</h2>
 *
 * <p>Both run as many small transactions, called steps. {@code StepLoop} sizes and repeats the
 * steps. {@code RowScan} reads the next page of rows outside the transaction, so a step knows its
 * keys before it begins. The work ends at the row that was last when it began. Both postpone the
 * leading rows that expire within two seconds, because a step that has read such a row would
 * conflict with its expiry.
 *
 * <p><b>An index build</b> stores one key as its progress: all rows before it have their entries.
 * The progress never passes a postponed row. After a crash, the build repeats its work on the later
 * rows, which writes the same entries again. It lists keys at the newest state. A step reads one
 * range of rows, and the entries of a unique index.
 *
 * <p><b>A backfill</b> stores the key ranges that are left, in their order of work. The range of
 * postponed rows moves to the end of that list, because an action must not take effect twice. A
 * step reads each listed row by its key, so inserts cause no conflict.
 *
 * <p><b>A backfill lists its keys at one snapshot.</b> With the primary key (room, number), the new
 * rows of room 1 arrive before the old rows of room 2. A slow action that saw those new rows would
 * never reach room 2. Commit timestamps cannot tell the two apart, because an old row that was
 * edited has a new timestamp too. The action still gets the current row, which the step reads
 * again. A call takes a newer snapshot when its snapshot has left the retention, or when the stored
 * progress has been put back.
 *
 * <h2>Migrations</h2>
 *
 * <ul>
 *   <li><b>No row is ever stale.</b> Each write changes the row's <i>twin</i> in the other table. A
 *       table is emptied in a phase of its own, in which no write leaves a stale twin. So the new
 *       table can have its unique indexes from the beginning, and a read that finds its row need
 *       not check the phase.
 *   <li><b>The old table is whole or empty.</b> A full page of a listing reads no schema unless its
 *       instance knows of a migration. So the old rows stay current until one {@code deletePrefix}
 *       takes them all.
 *   <li><b>A copy is exact.</b> Nobody writes the new table before the phase READY. So a repeated
 *       {@code start} discards each row that its mapping would not give, and begins a new run.
 *   <li><b>One pass verifies, without a snapshot.</b> A new row gets its twin at once, and no row
 *       loses its twin. The copy is a backfill that skips the rows that it cannot copy. The
 *       verification then lists them, so a crash forgets none, and a repeated {@code start} copies
 *       the corrected rows.
 *   <li><b>A late call does no harm.</b> Each {@code start} stores a new run id, and each
 *       transaction of a call checks the state that the call has begun with. For that reason the
 *       new rows are removed in transactions, and not with {@code deletePrefix}.
 * </ul>
 */
@NullMarked
package io.kvorum.records.internal.table;

import org.jspecify.annotations.NullMarked;
