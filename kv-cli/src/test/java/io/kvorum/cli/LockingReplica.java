// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import io.kvorum.api.internal.ProcessName;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.process.ReplicaProgram;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** A replica that takes a lock or a leadership for an hour, and answers with its process. */
final class LockingReplica {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private LockingReplica() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(
        ReplicaProgram.run(
            arguments,
            builder -> builder,
            Map.of(
                "LOCK",
                (node, name) -> {
                  var _ = lease(node).lock(name, PATIENCE);
                  return ProcessName.own().label();
                },
                "LEAD",
                (node, name) -> {
                  var _ = lease(node).lead(name, "candidate-7", PATIENCE);
                  return ProcessName.own().label();
                })));
  }

  private static Lease lease(KvNode node) {
    return Lease.open(node.kv().withTimeout(PATIENCE), Lease.LONGEST);
  }
}
