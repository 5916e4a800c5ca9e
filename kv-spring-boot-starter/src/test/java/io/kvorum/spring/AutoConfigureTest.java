// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.TestClock;
import io.kvorum.testkit.ThrowawayGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.session.SessionRepository;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** Which beans a service gets, in its tests too. */
@Timeout(120)
class AutoConfigureTest {

  @Configuration(proxyBeanMethods = false)
  static class Service {
    @Bean
    KvNodeCustomizer cluster() {
      return builder -> builder.cluster("orders");
    }
  }

  @AutoConfigureTestKvorum
  @SpringBootTest(
      classes = Service.class,
      properties = {
        "kvorum.data-dir=${NOT_SET}/kv",
        "kvorum.id=${POD_NAME}",
        "kvorum.seeds=127.0.0.1:1",
        "kvorum.tls.cert=absent.pem",
        "kvorum.lock-registry.time-to-live=1h"
      })
  static class WithProductionProperties {}

  @AutoConfigureTestKvorum
  @SpringBootTest(classes = Service.class)
  static class WithoutProperties {}

  /* Without Spring's extension for JUnit: that of Spring 7 needs JUnit 6. */
  @Test
  void eachContextOfATestHasItsOwnReplicaAndClock() {
    TestContext first = new TestContextManager(WithProductionProperties.class).getTestContext();
    TestContext second = new TestContextManager(WithoutProperties.class).getTestContext();
    Path directory;
    try {
      ApplicationContext one = first.getApplicationContext();
      ApplicationContext other = second.getApplicationContext();
      directory = one.getBean(ThrowawayGroup.class).cluster().directory("n1");
      assertThat(one.getBean(KvNode.class).statistics().cluster()).isEqualTo("orders");
      byte[] key = {1};
      one.getBean(ReplicatedKv.class).put(key, key, Duration.ofMinutes(30));
      assertThat(other.getBean(ReplicatedKv.class).get(key)).isNull();
      Lock lock = one.getBean(LockRegistry.class).obtain("job");
      assertThat(lock.tryLock()).isTrue();

      one.getBean(TestClock.class).advance(Duration.ofMinutes(30));

      assertThat(one.getBean(ReplicatedKv.class).get(key)).isNull();
      lock.unlock(); // throws if it was lost, as with the default time to live
    } finally {
      first.markApplicationContextDirty(null);
      second.markApplicationContextDirty(null);
    }
    assertThat(directory).doesNotExist();
  }

  @Test
  void anAdapterIsThereWithItsLibraryUnlessTheServiceHasItsOwn() {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, builder -> {})) {
      WebApplicationContextRunner service =
          new WebApplicationContextRunner()
              .withConfiguration(
                  AutoConfigurations.of(
                      KvorumAutoConfiguration.class,
                      KvorumLockAutoConfiguration.class,
                      KvorumSessionAutoConfiguration.class))
              .withBean(KvNode.class, group::node, bean -> bean.setDestroyMethodName(""));
      service
          .withPropertyValues("server.servlet.session.timeout=90", "kvorum.session.enabled=true")
          .run(context -> {
            assertThat(context).hasSingleBean(LockRegistry.class);
            assertThat(context).hasSingleBean(LockProvider.class);
            assertThat(
                    context
                        .getBean(SessionRepository.class)
                        .createSession()
                        .getMaxInactiveInterval())
                .hasSeconds(90);
          });
      service.run(context ->
          assertThat(context).as("beside the JDBC store").doesNotHaveBean("sessionRepository"));
      service
          .withClassLoader(new FilteredClassLoader("org.springframework.session.jdbc"))
          .run(context -> assertThat(context).hasBean("sessionRepository"));
      for (String name : List.of("save-mode", "flush-mode")) {
        service
            .withPropertyValues("kvorum.session.enabled=true", "kvorum.session." + name + "=3")
            .run(context ->
                assertThat(context).getFailure().hasMessageContaining(name + " is \"3\": allowed"));
      }
      service
          .withBean(DefaultLockRegistry.class)
          .withBean(LockProvider.class, () -> job -> Optional.empty())
          .withPropertyValues("kvorum.session.enabled=false")
          .run(context ->
              assertThat(context)
                  .hasSingleBean(LockRegistry.class)
                  .hasSingleBean(LockProvider.class)
                  .doesNotHaveBean(SessionRepository.class));
      service
          .withClassLoader(
              new FilteredClassLoader(
                  "org.springframework.integration",
                  "org.springframework.session",
                  "net.javacrumbs"))
          .run(context ->
              assertThat(context)
                  .hasSingleBean(ReplicatedKv.class)
                  .doesNotHaveBean("kvorumLockRegistry")
                  .doesNotHaveBean("kvorumLockProvider")
                  .doesNotHaveBean("sessionRepository"));
      for (String name :
          List.of("kvorum.lock-registry.time-to-live", "kvorum.shedlock.time-to-live")) {
        service
            .withPropertyValues(name + "=2h")
            .run(context ->
                assertThat(context)
                    .getFailure()
                    .hasMessageContaining(name + ": timeToLive is PT2H"));
      }
    }
  }
}
