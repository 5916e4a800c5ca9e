// SPDX-License-Identifier: Apache-2.0
/**
 * Finds out what is wrong with a cluster, and where its bytes are.
 *
 * <p>The node that is asked polls all nodes, and asks each for its own findings: its disk, its
 * certificate, its backups, and the hot keys and growing prefixes of the groups that it leads. So
 * every node gives the same answer.
 *
 * <p>Nothing here runs in the background, and a write does nothing for it. Only fsyncs, conflicts
 * and turns are counted as they happen, in tables of a fixed size. The rest is read from the store
 * when a person asks, with a bound on the reads.
 *
 * <p>Findings name keys. They need the right to read, and reach no log and no metric.
 */
@NullMarked
package io.kvorum.raft.internal.cluster.diagnosis;

import org.jspecify.annotations.NullMarked;
