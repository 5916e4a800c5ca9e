// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv export} and {@code kv import}: entries in files for people and other programs.
 *
 * <p>The name of a column, or of a field, says how it is written: {@code key}, {@code key_hex} or
 * {@code key_base64}, and {@code value}, {@code value_hex} or {@code value_base64}.
 *
 * <pre>
 *   JSON lines   {"key":"user/1","value":"Ada"}          one entry a line
 *                {"key":"user/2","value_base64":"/w=="}   a value that is not text
 *   CSV          "key",value                              the header, then one entry a row
 *                "user/1","Ada"
 * </pre>
 *
 * <p>The field or column {@code expire_at} is optional. It holds a time of ISO 8601 with a zone. An
 * export writes it in UTC, rounded down to milliseconds. No field, null or an empty cell mean
 * never. TSV is CSV with tabs for commas. The quotes around the first name alone mark an export.
 *
 * <p>A spreadsheet takes a cell that begins with {@code = + - @}, a tab or a carriage return for a
 * formula. Cells like that get an apostrophe before them, and so do those that begin with an
 * apostrophe before such a character. An import takes it away; see {@link
 * io.kvorum.cli.transfer.format.CsvCells}.
 *
 * <p>A workbook (Office Open XML, {@code .xlsx}) has the rows of CSV in one sheet, without those
 * apostrophes. An export gives all cells the format Text. An import knows a workbook by its first
 * bytes. It takes text, and as a key or value of text also whole numbers of up to 15 digits in the
 * format General, 0 or Text. Of a formula it takes the stored result. It refuses other numbers,
 * dates, booleans and merged cells.
 *
 * <p>{@code kv tables export} and {@code import} use the same formats for rows, with one column for
 * each field. The columns {@code kv:expire_at} and {@code kv:base} follow; see {@link
 * io.kvorum.cli.transfer.rows.Baseline}. An empty cell is null. A record, list or map is JSON, and
 * a string is a {@link io.kvorum.cli.transfer.rows.TextCell}. An import reads the file once into an
 * {@link io.kvorum.cli.transfer.rows.ImportPlan}, and writes that only if it has no errors. With
 * {@code --from}, cells follow the rules of a database instead: see {@link
 * io.kvorum.cli.transfer.format.DatabaseCells}. {@code --to postgres} is the inverse: see {@link
 * io.kvorum.cli.transfer.rows.PostgresOutput}, and for all tables {@link
 * io.kvorum.cli.transfer.rows.PostgresFolder}.
 */
@NullMarked
package io.kvorum.cli.transfer;

import org.jspecify.annotations.NullMarked;
