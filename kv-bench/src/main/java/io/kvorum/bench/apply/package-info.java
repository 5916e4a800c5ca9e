// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench apply}: the cost of the raft family's fsync on one store, without replication.
 *
 * <p>Three ways to write, each by one thread, with 64-byte values under fresh 24-byte keys, in
 * sync, nosync and nowal mode: one entry a write, batches of 64 entries a write, and the direct
 * family, which is fsynced in every mode and so must cost the same in each. In nowal mode the
 * flushes that its schedule asks for run beside the writes and are included in the measurement.
 *
 * <p>The benchmark shows how fast a state machine can apply entries, not how fast a group of
 * replicas can commit them: the Raft log, whose fsync is needed in every mode, is not measured.
 */
@NullMarked
package io.kvorum.bench.apply;

import org.jspecify.annotations.NullMarked;
