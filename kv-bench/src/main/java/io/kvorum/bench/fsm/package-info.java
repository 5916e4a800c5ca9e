// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench fsm}: the processor time and the allocated bytes of a write on its way through a
 * replica, without Raft and without an fsync: to encode it, to put it into a batch, to read the
 * batch, to carry it out on RocksDB, to answer.
 *
 * <p>One thread, and in one case three with a store each: on a machine with fewer cores, the time
 * of that case includes the wait for a core. The writes are those of {@code kv bench load}: keys of
 * 24 bytes, values of 100, with an outcome record, 64 to a batch.
 */
@NullMarked
package io.kvorum.bench.fsm;

import org.jspecify.annotations.NullMarked;
