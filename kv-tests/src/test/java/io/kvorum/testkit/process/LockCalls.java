// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One claim of a replica's process to the lock "job", and the election "chief". */
final class LockCalls {

  private static final Duration LIFE = Duration.ofMinutes(5);

  private static @Nullable Lease lease;
  private static CompletableFuture<HeldLock> claim = new CompletableFuture<>();

  private LockCalls() {}

  /**
   * "leader" answers the leader. "lead" also takes a lock by transactions, and answers the process
   * id. Others answer the token of "job" after the call; 0 if this process does not hold it.
   */
  static synchronized String answer(KvNode node, String call) {
    lease = lease == null ? Lease.open(node.kv().withTimeout(LIFE), LIFE) : lease;
    if (call.equals("leader")) {
      return lease.leader("chief").orElse("nobody");
    } else if (call.equals("lead")) {
      HeldLock leadership = lease.lead("chief", "candidate", LIFE);
      var _ =
          Lease.open(node.kv().withTimeout(LIFE).guardedBy(leadership), LIFE).lock("guarded", LIFE);
      return "" + ProcessHandle.current().pid();
    } else if (call.equals("claim")) {
      claim = lease.lockAsync("job", LIFE);
    } else if (call.equals("release")) {
      claim.join().close();
    }
    return claim.isDone() && claim.join().isHeld() ? "" + claim.join().token() : "0";
  }
}
