// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cancelled copy ends in two steps, and a call may start or restore the group beside them. */
final class UnloadedReplicaTest {

  private static final byte[] KEY = {1};
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @Test
  void itsSuccessorIsNeitherEndedNorDeleted(@TempDir Path dir) {
    try (KvNode node = KvNode.open(dir)) {
      String members = "n1=" + Objects.requireNonNull(node.members().get("n1")).address();
      Replicas replicas = node.groups().services().replicas();
      var _ = node.groups().add("a", members).kv().withTimeout(PATIENCE).put(KEY, KEY);
      HostedReplica first = replicas.get("a");
      assertThat(replicas.unload(first)).isTrue();

      var successor = node.groups().add("a", members);
      assertThat(replicas.unload(first)).isFalse();
      assertThat(replicas.deleteUnloaded("a")).isFalse();
      assertThat(successor.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);

      assertThat(replicas.unload(replicas.get("a"))).isTrue();
      assertThat(replicas.deleteUnloaded("a")).isTrue();
      assertThat(dir.resolve("groups/a/store")).doesNotExist();
    }
  }
}
