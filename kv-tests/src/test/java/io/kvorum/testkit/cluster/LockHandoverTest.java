// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Locks change hands while their holders stand still for longer than their lease, lose the store,
 * die or dawdle, and then write as if nothing had happened.
 */
@Timeout(900)
@Tag("slow")
@Simulated
class LockHandoverTest {

  @TempDir Path folder;

  private LockHandovers.Verdict run(int handovers, int locks, LockHandovers.Flaw flaw) {
    return run(handovers, locks, flaw, 0);
  }

  private LockHandovers.Verdict run(
      int handovers, int locks, LockHandovers.Flaw flaw, int byTransactions) {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      return new LockHandovers(cluster, locks, flaw).run(handovers, byTransactions);
    }
  }

  @Test
  void noWriteComesAfterThoseOfTheNextHolder() {
    check(run(100, 4, LockHandovers.Flaw.NONE));
  }

  @Test
  void norWhenHalfOfTheHoldersUseTransactions() {
    check(run(100, 4, LockHandovers.Flaw.NONE, 6));
  }

  @Test
  @Tag("nightly")
  void norInTenThousandHandovers() {
    check(run(10_000, 16, LockHandovers.Flaw.NONE));
  }

  private static void check(LockHandovers.Verdict verdict) {
    assertThat(verdict.lateWrites()).as("writes after those of a later holder").isEmpty();
    assertThat(verdict.heldTwice()).as("locks with two holders at once").isEmpty();
    assertThat(verdict.refused()).as("writes that the store refused").isPositive();
  }

  /** Other locks of the lease are taken and given back all the time, and waited for. */
  @Test
  @Tag("nightly")
  void aLockIsKeptHoweverBusyItsLeaseIs() {
    Duration life = Duration.ofSeconds(4);
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::settings);
        Lease lease = Lease.open(cluster.awaitKv(), life)) {
      HeldLock kept = lease.lock("kept", Duration.ofMinutes(1));
      long end = System.nanoTime() + life.multipliedBy(3).toNanos();
      List<CompletableFuture<Void>> others = new ArrayList<>();
      for (int i = 0; i < 60; i++) {
        others.add(takeUntil(end, lease, "other" + i % 3));
      }
      others.forEach(CompletableFuture::join);
      assertThat(kept.isHeld()).isTrue();
    }
  }

  private static CompletableFuture<Void> takeUntil(long end, Lease lease, String name) {
    return lease
        .lockAsync(name, Duration.ofMinutes(1))
        .thenCompose(lock -> {
          lock.close();
          return System.nanoTime() - end < 0
              ? takeUntil(end, lease, name)
              : CompletableFuture.completedFuture(null);
        });
  }

  @Test
  void aGuardThatIsCheckedBeforeTheLogIsFound() {
    LockHandovers.Verdict verdict = run(1_000, 2, LockHandovers.Flaw.CHECKED_BEFORE_THE_LOG);
    assertThat(verdict.lateWrites()).isNotEmpty();
  }

  @Test
  void aLeaseThatEndsLateIsFound() {
    LockHandovers.Verdict verdict = run(1_000, 2, LockHandovers.Flaw.ENDS_LATE);
    assertThat(verdict.heldTwice()).isNotEmpty();
  }
}
