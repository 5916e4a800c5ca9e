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
 * share its data. Any number of contexts may be open. The properties for directory, members and TLS
 * are not read, so the placeholders in their values need not be defined.
 *
 * <p>These properties apply: {@code request-timeout}, {@code retention}, {@code memory-budget},
 * {@code max-value-size}, {@code sync-mode}, {@code checkpoint.*}, {@code in-flight.*}, all times
 * to live, the switch and the grace period of workers, and the save and flush modes of sessions.
 * Every {@link KvNodeCustomizer} bean applies too, so exclude from your tests any customizer that
 * sets the directory or the members.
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
