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
 *                    that are left, in their order of work; none if the backfill is complete
 *   key   := the text of a String or UUID | the bytes of Codec.ofRecord
 *          | 19 digits of a number | "-" and 19 digits of a negative number plus 2^63
 *   entry := value+ key, without key if the index is unique and no value is null
 *   value := 00 for null | 01, the sort key with each 00 as 00 FF, 00 01
 * }</pre>
 *
 * <p>In a table that a migration has replaced, each row is the empty object, and expires.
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
 */
@NullMarked
package io.kvorum.records.internal.table;

import org.jspecify.annotations.NullMarked;
