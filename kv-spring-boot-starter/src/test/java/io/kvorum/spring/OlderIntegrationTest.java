// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.FilteredClassLoader;

/** {@code .ci/long} runs all tests on Spring Boot 3. This is the part that a compiler can break. */
final class OlderIntegrationTest {

  @Test
  void theLockRegistryLinksWithoutTheTimedLocksOfSpringIntegration7() throws Exception {
    URL starter = KvorumLockRegistry.class.getProtectionDomain().getCodeSource().getLocation();
    try (FilteredClassLoader libraries =
            new FilteredClassLoader(
                name -> name.startsWith("io.kvorum.spring.") || name.endsWith(".DistributedLock"));
        URLClassLoader loader = new URLClassLoader(new URL[] {starter}, libraries)) {
      Class<?> registry = Class.forName(KvorumLockRegistry.class.getName(), true, loader);

      assertThat(registry.getClassLoader()).isSameAs(loader);
    }
  }
}
