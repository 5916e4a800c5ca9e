// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each JUnit test a {@link ThrowawayGroup} of its own. Put the annotation on a class or a
 * method, and declare parameters of the types {@code ReplicatedKv}, {@code KvNode}, {@link
 * LocalCluster} or {@link TestClock}.
 *
 * <p>The constructor and the methods before and after a test get the same group as the test. A
 * group that a {@code BeforeAll} method asks for is shared by the tests of its class. A test
 * without such a parameter starts no group. The {@code ReplicatedKv} and {@code KvNode} parameters
 * stay bound to the node that led first.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ExtendWith(GroupExtension.class)
public @interface KvorumTest {

  /** How many replicas the group has. */
  int replicas() default 1;

  /**
   * Whether earlier snapshots stay readable, however far the {@link TestClock} moves. By default
   * they end after the usual retention.
   *
   * @since 0.6
   */
  boolean keepSnapshots() default false;
}
