// SPDX-License-Identifier: Apache-2.0
/**
 * Stored schemas, and the conversion between records and the JSON that a schema describes.
 *
 * <h2>Stored format, versions 1 to 4</h2>
 *
 * <p>The keys of a table or queue begin with its name and a slash. Text is UTF-8. The keys beside
 * the schema are specified in {@link io.kvorum.records.internal.table} and {@link
 * io.kvorum.records.internal.queue}.
 *
 * <pre>{@code
 * schema             {"format": 1 to 4, "id": UUID, "kind": "table" | "queue", "row": shape,
 *                     "key": field, "indexes": {NAME: index}, "lastIndex": ID, "dropped": [ID],
 *                     "formerIds": [UUID], "order": "by key" | "none",
 *                     "beforeRename": shape, "incoming": move, "outgoing": move}
 *   move  := {"from": TABLE, "to": TABLE, "phase": NAME, "run": UUID | ""}
 *   shape := {"type": NAME, "of": shape, "fields": {NAME: shape}, "aliases": [NAME],
 *             "constants": [NAME], "default": JSON, "removed": true}
 *   index := {"id": ID, "fields": [path | {"lower": path}], "unique": BOOLEAN, "ready": BOOLEAN}
 *   path  := [NAME | "[]"], where "[]" leads from a list or set to its elements
 * }</pre>
 *
 * <p>The new table of a migration has "incoming" from its creation on. The old table has the same
 * value as "outgoing", except in the phase DECLARED. The run is "" until the first start or
 * rollback, so also in a migration that its declaration has advanced in a new store. The format is
 * 4 while an index has a field of the type "sealed", "Currency" or "URI". Otherwise it is 3 while a
 * table has "outgoing", or "incoming" in another phase than COMPLETE. Otherwise it is 2 exactly
 * while an index has "[]" or "lower".
 *
 * <p>A field is "removed" from the open that declares so. It loses this mark with the first write
 * of a table that has the field, and that was opened after the mark. An open would not do for that:
 * it may lack the right to write.
 *
 * <p>The type "sealed" has a record for each case in "fields", with the default null, and their
 * names in "constants". Its value is {@code {CASE: record}}. So a path leads through a case as
 * through a field.
 *
 * <p>While {@code kv undo} writes the keys, the schema has a first field {@code "undo"}, with the
 * value {@code "reset"} or {@code "revert"} ({@code "merge"} in release 0.5), and {@code
 * "undoOwner"} identifies the run: a UUID, which a space and the words of the command, as a JSON
 * array, may follow. {@code kv import} sets the value {@code "import"}. Every call that reads the
 * schema is then refused. {@code "formerIds"} are those of deleted tables that an undo has merged
 * into this one.
 *
 * <p>While an {@code open} checks the rows for a corrected rename, the mistaken field has no type,
 * and {@code "beforeRename"} is the shape with that type. If the key {@code build/rename} is gone,
 * any writer may restore the type. Rows may keep the field's default under a name that has become
 * an alias; it is never read.
 *
 * <p>In JSON, times are ISO 8601 strings, enum constants their names, byte arrays Base64, and
 * infinities and NaN strings. A currency is its code. Floats that Java 17 has written may have
 * other digits, so {@code Floats} respells a tree before it is compared. An empty {@code Optional}
 * is null. A type's name in a shape is only compared, and never used to load a class.
 *
 * <p>Only Jackson's streaming parser reads the JSON, so stored text cannot choose a class.
 *
 * <p>A row that has exactly the fields of the running version is parsed into arrays ({@code
 * FieldValues}). If the schema has no other field either, its write skips the merge that keeps
 * unknown fields ({@code Rewrite}). Both ways store the same bytes, which {@code
 * RowCodecProperties} checks.
 */
@NullMarked
package io.kvorum.records.internal.schema;

import org.jspecify.annotations.NullMarked;
