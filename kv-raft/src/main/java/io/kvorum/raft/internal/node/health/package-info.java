// SPDX-License-Identifier: Apache-2.0

/**
 * The checks of a running replica: whether it makes progress, whether its peers answer, and whether
 * their data is equal.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.node.health;

import org.jspecify.annotations.NullMarked;
