// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test, or each test of a class, as one seed of the simulation. The test is written as for
 * real nodes: the nodes and clients that it builds get the simulated Raft, network and stores, and
 * all its clocks and waits are simulated. So it does the same on every machine.
 *
 * <p>With {@code -Dkvorum.simulated=false}, as in {@code .ci/long}, the test has real nodes. {@code
 * -Dkvorum.seed} chooses another schedule.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("simulated")
@ExtendWith(InSimulation.class)
public @interface Simulated {

  /** False for a test of a simulated class that needs sockets, processes, RocksDB or backups. */
  boolean value() default true;
}
