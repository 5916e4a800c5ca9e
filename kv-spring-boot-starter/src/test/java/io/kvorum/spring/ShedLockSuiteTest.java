// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.KvorumTest;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/** ShedLock's own suite for providers. It waits in real time. */
@KvorumTest
@Tag("slow")
@Timeout(300)
class ShedLockSuiteTest extends AbstractExtensibleLockProviderIntegrationTest {

  private final KvorumLockProvider provider;
  private final KvorumLockProvider rival;

  ShedLockSuiteTest(ReplicatedKv kv) {
    this.provider = new KvorumLockProvider(kv);
    this.rival = new KvorumLockProvider(kv);
    rival.lock(lockConfig("warm")).orElseThrow().unlock(); // the suite's locks last two seconds
  }

  @AfterEach
  void close() {
    provider.close();
    rival.close();
  }

  @Override
  protected ExtensibleLockProvider getLockProvider() {
    return provider;
  }

  @Override
  protected void assertUnlocked(String name) {
    Optional<SimpleLock> lock = rival.lock(lockConfig(name));
    assertThat(lock).isPresent();
    lock.get().unlock();
  }

  @Override
  protected void assertLocked(String name) {
    assertThat(rival.lock(lockConfig(name))).isEmpty();
  }
}
