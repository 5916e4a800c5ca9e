// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench soak}: whether costs grow with the age of a cluster.
 *
 * <p>The soak runs rounds of a fixed load on replicas in this JVM, and moves their clock between
 * two rounds. The kinds of operations take turns. The cost of each is the processor time of the
 * whole process during its turns, so it includes all replicas and their background work. Retention
 * and checkpoints go by real time and by entries. They are set so short that each fifth of the run
 * holds many of them.
 */
@NullMarked
package io.kvorum.bench.soak;

import org.jspecify.annotations.NullMarked;
