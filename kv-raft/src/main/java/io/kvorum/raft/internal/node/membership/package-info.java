// SPDX-License-Identifier: Apache-2.0

/**
 * Who belongs to a group and who leads it: joins, promotions, removals and transfers of leadership.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.node.membership;

import org.jspecify.annotations.NullMarked;
