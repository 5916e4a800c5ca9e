// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench soak}, {@code clear}, {@code start} and {@code crowd}: whether costs grow with
 * age, with data, or with groups and clients. Each result is a ratio of two parts of one run.
 *
 * <p>The soak runs rounds of a fixed load on replicas in this JVM, and moves their clock between
 * two rounds. The kinds of operations take turns. The cost of each is the processor time of the
 * whole process during its turns, so it includes all replicas and their background work. Retention
 * and checkpoints go by real time and by entries. They are set so short that each fifth of the run
 * holds many of them.
 *
 * <p>The callers of {@code clear} and {@code crowd} wait for each answer. A long pause therefore
 * shows in the longest call, and hardly in the percentiles.
 */
@NullMarked
package io.kvorum.bench.age;

import org.jspecify.annotations.NullMarked;
