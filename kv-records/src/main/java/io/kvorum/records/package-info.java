// SPDX-License-Identifier: Apache-2.0
/**
 * Tables of records with indexes, and work queues, on any {@link io.kvorum.api.ReplicatedKv}. Start
 * with {@link io.kvorum.records.Table} and {@link io.kvorum.records.WorkQueue}.
 *
 * <p>A table or queue consists of ordinary keys that begin with its name and a slash. Read them as
 * you like, but write them only through this package.
 */
@NullMarked
package io.kvorum.records;

import org.jspecify.annotations.NullMarked;
