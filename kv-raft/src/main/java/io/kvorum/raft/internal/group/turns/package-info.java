// SPDX-License-Identifier: Apache-2.0

/**
 * The policy for contended keys; docs/design/contention.md explains it. No result depends on it.
 *
 * <p>{@code Arbiter} is the entry, one for each group of a process. {@code Tail} keeps the pending
 * writes, and {@code TailView} predicts conflicts with them. {@code Turns} orders the calls of a
 * process; at the leader, {@code Claims} orders the processes and {@code WriteHolds} delays plain
 * writes. Each call has its {@code CallTurns} and its {@code CallPriority}. What its losses entitle
 * it to is decided by the pure functions of {@code Standing} and {@code Reserving}, and whether
 * there is a tail by those of {@code Upkeep}.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.group.turns;

import org.jspecify.annotations.NullMarked;
