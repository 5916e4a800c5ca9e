// SPDX-License-Identifier: Apache-2.0

/**
 * The order in which transactions run on contended keys. No result depends on it.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.group.turns;

import org.jspecify.annotations.NullMarked;
