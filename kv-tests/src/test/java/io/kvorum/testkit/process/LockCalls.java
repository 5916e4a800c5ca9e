// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One claim of a replica's process to the lock "job". */
final class LockCalls {

  private static final Duration LIFE = Duration.ofMinutes(5);

  private static @Nullable Lease lease;
  private static CompletableFuture<HeldLock> claim = new CompletableFuture<>();

  private LockCalls() {}

  /** Answers the token of the lock after the call; 0 if this process does not hold it. */
  static synchronized String answer(KvNode node, String call) {
    lease = lease == null ? Lease.open(node.kv().withTimeout(LIFE), LIFE) : lease;
    if (call.equals("claim")) {
      claim = lease.lockAsync("job", LIFE);
    } else if (call.equals("release")) {
      claim.join().close();
    }
    return claim.isDone() && claim.join().isHeld() ? "" + claim.join().token() : "0";
  }
}
