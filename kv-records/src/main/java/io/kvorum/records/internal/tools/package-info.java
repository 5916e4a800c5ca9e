// SPDX-License-Identifier: Apache-2.0
/**
 * Tables and queues for Kvorum's own tools, which work from the stored schemas and lack the
 * application's classes. Start with {@link io.kvorum.records.internal.tools.Schemas}.
 *
 * <p>{@code Schemas} checks input against the stored schema, and writes through the same {@code
 * RowStore} as {@code Table}. The store has no list of tables, so {@code Schemas} skips from prefix
 * to prefix and looks for schemas.
 *
 * <p>A check scans rows and index entries, and sums their fingerprints in a fixed number of
 * buckets. Only the entries of buckets that differ are looked up. A sound table therefore costs one
 * scan and constant memory.
 *
 * <p>An undo cannot keep a table sound at every commit: unique values may have moved in a cycle
 * that is longer than a transaction. So it closes the table, writes the rows, and repairs the
 * indexes before it opens the table again. Each of its transactions checks that it still owns the
 * closure. Beforehand it sorts the fingerprints of all resulting unique values to find duplicates,
 * which takes about 25 bytes of heap for each value.
 */
@NullMarked
package io.kvorum.records.internal.tools;

import org.jspecify.annotations.NullMarked;
