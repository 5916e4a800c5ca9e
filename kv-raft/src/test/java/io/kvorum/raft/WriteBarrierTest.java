// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.node.replica.LocalGroup;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The writes of a group go on after every pause. */
@Timeout(120)
@Tag("slow")
class WriteBarrierTest {

  @TempDir Path dir;

  @Test
  void aCallerGivesUpWhileItsPauseWaitsForItsTurn() {
    try (KvNode node = KvNode.builder().dataDir(dir).start()) {
      node.kv().put(bytes("k"), bytes("before"));
      BarrierCalls calls = new LocalGroup(node.groups().first()).pauses();

      // Its owner is silent, so this pause ends by itself. The writes then get as much time.
      Duration silence = Duration.ofMillis(BarrierCalls.MAX_SILENCE_MILLIS);
      calls.pause(silence).join();
      node.kv().put(bytes("k"), bytes("between"));
      assertThatThrownBy(() -> calls.pause().join()).hasMessageContaining("Timeout");
      // The next pause shares its turn with the abandoned one. The last begins after both have
      // ended.
      calls.pause(silence).thenCompose(calls::resume).join();
      calls.pause(silence).thenCompose(calls::resume).join();

      node.kv().put(bytes("k"), bytes("after"));
      assertThat(node.kv().get(bytes("k"))).isEqualTo(bytes("after"));
    }
  }
}
