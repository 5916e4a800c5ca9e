// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench contention}: counters, transactions and locks that many callers want at once, on
 * three replicas in this JVM. Each figure is shown beside a plain put of the same run.
 *
 * <p>Adds, merges and puts are rounds of the load driver, with a thread for each caller. A
 * hand-over is measured on a queue that is already complete: the time and the log entries from the
 * first release until the last waiter has the lock, where each waiter releases at once. The busy
 * lease and the import run at a follower, so they meet its limits and those of the leader.
 */
@NullMarked
package io.kvorum.bench.contention;

import org.jspecify.annotations.NullMarked;
