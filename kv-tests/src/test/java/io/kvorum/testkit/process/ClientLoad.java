// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/**
 * A client that writes to both groups until the file {@code stop} exists, and prints the number of
 * each acknowledged write. It runs on the previous release too: {@code name seeds folder}.
 */
public final class ClientLoad {

  private ClientLoad() {}

  public static void main(String[] arguments) {
    Path folder = Path.of(arguments[2]);
    try (KvorumClient client = UpgradedReplica.client(arguments[1], folder)) {
      ReplicatedKv kv = client.sharded();
      for (int number = 0; !Files.exists(folder.resolve("stop")); number++) {
        long begun = System.nanoTime();
        long _ = GroupsCalls.write(kv, arguments[0], number);
        System.out.println("acknowledged " + number);
        // The pause grows on a busy machine, so that a starting JVM gets processor time.
        LockSupport.parkNanos(50_000_000 + Math.min(System.nanoTime() - begun, 500_000_000));
      }
    }
  }
}
