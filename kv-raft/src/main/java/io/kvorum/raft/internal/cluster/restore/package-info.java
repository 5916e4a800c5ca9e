// SPDX-License-Identifier: Apache-2.0
/**
 * Restores backups. {@code Restore} fills an empty store. The other classes use it to build a
 * replica's data directory, and to replace one group of a running cluster. The formats are in
 * {@code io.kvorum.raft.internal.backup}.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.restore;

import org.jspecify.annotations.NullMarked;
