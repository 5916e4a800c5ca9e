// SPDX-License-Identifier: Apache-2.0

/**
 * How calls wait: deadlines, the timer, the threads that run code of users, and whether a replica
 * takes calls at all. Every other package of this module may use this one; it uses none of them.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.runtime;

import org.jspecify.annotations.NullMarked;
