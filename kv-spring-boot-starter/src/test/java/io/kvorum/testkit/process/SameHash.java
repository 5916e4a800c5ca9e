// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import io.kvorum.raft.ReplicaHash;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.awaitility.Awaitility;

/** Gives this module's tests the comparison of {@link EqualHashes}, which is not public. */
public final class SameHash {

  private SameHash() {}

  /** As {@link ProcessCluster#awaitSameHash}, for the replicas of any group. */
  public static ReplicaHash await(
      List<String> ids, Function<String, ReplicaHash> replicas, Duration patience) {
    EqualHashes hashes = new EqualHashes(ids);
    return Awaitility.await("equal hashes")
        .atMost(patience)
        .until(() -> hashes.compare(replicas), Optional::isPresent)
        .orElseThrow();
  }
}
