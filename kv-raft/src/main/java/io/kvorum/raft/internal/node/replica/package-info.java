// SPDX-License-Identifier: Apache-2.0

/**
 * One replica of one Raft group: its store and log, submission, reads, watches and maintenance. The
 * shared resources are in {@code io.kvorum.raft.internal.node.resources}.
 *
 * <p>A {@code Replica} is assembled from a {@code WriteSide}, a {@code ReadSide} and a {@code
 * MemberSide}. Appends wait in turn for each group apart, so a slow group holds up no other. An
 * additional group has log entries of 2 MiB, because Ratis writes a whole entry through one direct
 * buffer. A longer request is staged in an upload, and one numbered request then carries the staged
 * request out.
 *
 * <p><b>Closed timestamps.</b> The ceiling of a leader's promises is three seconds ahead of its
 * clock ({@code ClosedTimestamps}). A new leader waits until its clock has reached its
 * predecessor's ceiling, or values would expire early; a leader that hands over ends its ceiling
 * first. A leader that has entries under way, or whose clock has not reached the event that a watch
 * waits with, closes nothing. The watch then advances that leader's log with an entry.
 *
 * <p>Internal: may change in any release.
 */
@NullMarked
package io.kvorum.raft.internal.node.replica;

import org.jspecify.annotations.NullMarked;
