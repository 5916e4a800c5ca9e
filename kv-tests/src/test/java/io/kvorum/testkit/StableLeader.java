// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import io.kvorum.raft.KvNode;
import java.time.Duration;

/** Settings for a test whose subject needs one replica to stay the leader. */
public final class StableLeader {

  private StableLeader() {}

  /** The pauses of a busy machine exceed the election timeout of {@link LocalCluster}, not this. */
  public static void settings(KvNode.Builder builder) {
    builder.electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4));
  }

  /** For several groups in one JVM: with shorter timeouts, their candidates starve each other. */
  public static void manyGroups(KvNode.Builder builder) {
    builder.electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2));
  }

  /** The same, and calls may take as long as the retries of a contended transaction do. */
  public static void patient(KvNode.Builder builder) {
    manyGroups(builder.requestTimeout(Duration.ofMinutes(2)));
  }
}
