// SPDX-License-Identifier: Apache-2.0
/**
 * Runs real threads one at a time on simulated time, so that a seed decides everything.
 *
 * <p>{@link io.kvorum.testkit.simulation.kernel.Kernel} and {@link
 * io.kvorum.testkit.simulation.kernel.SimProcess} are the interface. They work only in a {@link
 * io.kvorum.testkit.simulation.kernel.SimulationJvm}, whose agent rewrites classes as they load.
 *
 * <table>
 *   <caption>Sources of difference between two runs</caption>
 *   <tr><th>source<th>remedy
 *   <tr><td>the order of threads<td>{@code Dispatcher} hands one turn around
 *   <tr><td>locks, queues, pools and futures<td>{@code JdkRewriter}: they park in the dispatcher
 *   <tr><td>monitors<td>{@code ProductRewriter}: {@code Monitors} replaces them
 *   <tr><td>clocks, randomness, the common pool, directory listings<td>{@code Hooks}
 *   <tr><td>identity hash codes<td>an option of the JVM makes them all equal
 *   <tr><td>the order in {@code Set.of} and in copied hash tables<td>{@code JdkRewriter}
 *   <tr><td>executors in static fields<td>{@code StaticPools}: each process has its own
 *   <tr><td>class initialisers, which only the first seed runs<td>they draw nothing from the seed
 *   <tr><td>weak references<td>they are strong
 * </table>
 *
 * <p>A thread loses the turn when it blocks. A thread in the product can also be preempted, before
 * a monitor or a call into {@code java.util.concurrent}. Code of the testkit is never preempted, so
 * it needs no locks between two blocking calls. Races of plain and volatile fields are not
 * explored.
 */
@NullMarked
package io.kvorum.testkit.simulation.kernel;

import org.jspecify.annotations.NullMarked;
