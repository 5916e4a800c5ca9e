// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Import;

/**
 * Gives the application context of a Spring Boot test a throwaway node in place of the configured
 * node, and a bean {@link io.kvorum.testkit.TestClock} that moves the node's time. The annotation
 * works with {@code @SpringBootTest} and in slices such as {@code @WebMvcTest}, and needs
 * kv-testkit on the class path of the tests.
 *
 * <p>Each context has a node of its own, alone in a temporary directory. Tests that share a context
 * share its data. The properties for directory, members and TLS are not read. Timeouts, limits and
 * {@link KvNodeCustomizer} beans apply.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@Import(ThrowawayReplica.class)
@ImportAutoConfiguration({
  KvorumAutoConfiguration.class,
  KvorumLockAutoConfiguration.class,
  KvorumRecordsAutoConfiguration.class
})
public @interface AutoConfigureTestKvorum {}
