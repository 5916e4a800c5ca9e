// SPDX-License-Identifier: Apache-2.0

/**
 * The policy for contended keys; docs/design/contention.md explains it. No result depends on it.
 *
 * <p>{@code Arbiter} is the entry, one for each group of a process. {@code Tail} keeps the pending
 * writes, and {@code TailView} predicts conflicts with them. {@code Standing} says what a call's
 * losses entitle it to. {@code Turns} orders the calls of a process; at the leader, {@code Claims}
 * orders the processes and {@code WriteHolds} delays plain writes.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.group.turns;

import org.jspecify.annotations.NullMarked;
