// SPDX-License-Identifier: Apache-2.0
/**
 * The decisions of Raft that are Kvorum's own: votes, what a leader sends, and commits. This code
 * knows no type of Ratis, starts no thread, and is told the time. The package {@code ratis} and the
 * simulation both call it, so the seeds try the rules that run in production.
 */
@NullMarked
package io.kvorum.raft.internal.group.rules;

import org.jspecify.annotations.NullMarked;
