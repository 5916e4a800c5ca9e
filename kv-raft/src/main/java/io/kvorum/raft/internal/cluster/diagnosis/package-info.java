// SPDX-License-Identifier: Apache-2.0
/**
 * Finds out what is wrong with a cluster, and where its bytes are.
 *
 * <p>The node that is asked polls all nodes, and asks each for its own findings: its disk, its
 * certificate, its backups, and the hot keys and growing prefixes of the groups that it leads. So
 * every node gives the same answer.
 *
 * <p>Nothing here runs in the background, and a write does little for it. Only entries, fsyncs,
 * conflicts and turns are counted as they happen, in tables of a fixed size. The rest is read from
 * the store when a person asks, with a bound on the reads.
 *
 * <p>Advice is no finding, and travels as the {@code text} of a result.
 *
 * <p>Findings name keys. They need the right to read, and reach no log and no metric.
 *
 * <p>The leader counts conflicts and turns by key, because it sees those of all nodes and clients.
 * Growth is not counted at all: the commit records name the changed keys, and the store still has
 * their earlier versions, so a sample of both gives the difference. Sizes by prefix come from seeks
 * and from the offsets in table files.
 *
 * <p>The readers of logs and metrics need no right to read, and keys as labels of metrics would
 * have no bound. The status that nodes poll is open to every certificate, so findings travel in a
 * call of their own. A candidate of an election marks the id of its claim, because it waits for as
 * long as a stuck waiter does.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.diagnosis;

import org.jspecify.annotations.NullMarked;
