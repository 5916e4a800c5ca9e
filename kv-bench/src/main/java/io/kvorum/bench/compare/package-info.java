// SPDX-License-Identifier: Apache-2.0
/**
 * {@code kv bench compare}: Kvorum beside its peers and beside the ceilings of consensus and of
 * storage, in one run on one machine.
 *
 * <p>Each system runs in a process of its own for the whole run, idle while another is measured. It
 * is warmed up right after its start. A case is measured on one system after the other before the
 * next case, round after round, the order of the systems rotated by one each round, so that other
 * activity on the machine affects all systems alike.
 *
 * <p>{@code kv bench page} makes a fixed list of runs, and writes their figures into the documents.
 */
@NullMarked
package io.kvorum.bench.compare;

import org.jspecify.annotations.NullMarked;
