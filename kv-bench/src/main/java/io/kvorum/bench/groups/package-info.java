// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench groups}: the cost of a store over several groups. Each figure is a ratio to a
 * control of the same run.
 *
 * <p>Transactions and reads run on three nodes in this JVM, with a thread for each caller and
 * callers on all nodes. The processor time and the threads of a node need a process for each node.
 */
@NullMarked
package io.kvorum.bench.groups;

import org.jspecify.annotations.NullMarked;
