// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.KvorumTest;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/** ShedLock's own suite for providers. It waits in real time. */
@KvorumTest
@Tag("slow")
@Timeout(300)
class ShedLockSuiteTest extends AbstractExtensibleLockProviderIntegrationTest {

  private final ReplicatedKv kv;

  ShedLockSuiteTest(ReplicatedKv kv) {
    this.kv = kv;
    var unused = kv.counter("warm").increment(); // the suite's locks last two seconds
  }

  @Override
  protected ExtensibleLockProvider getLockProvider() {
    return new ExpiringLockProvider(kv);
  }

  @Override
  protected void assertUnlocked(String name) {
    Optional<SimpleLock> lock = getLockProvider().lock(lockConfig(name));
    assertThat(lock).isPresent();
    lock.get().unlock();
  }

  @Override
  protected void assertLocked(String name) {
    assertThat(getLockProvider().lock(lockConfig(name))).isEmpty();
  }
}
