// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static io.kvorum.api.GroupMember.Role.VOTER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members that are managed by hand, and their examples in the Javadoc. */
class MembersGuideTest {

  @TempDir Path folder;

  private KvNode.Builder settings(String id, String address, String seeds) {
    return KvNode.builder().dataDir(folder.resolve(id)).peer(id, address).seeds(seeds);
  }

  @Test
  void aGroupOfOneGrowsAndShrinks() {
    List<Integer> ports = FreePorts.choose(2);
    String firstAddress = "127.0.0.1:" + ports.get(0);
    String secondAddress = "127.0.0.1:" + ports.get(1);
    String seeds = firstAddress + "," + secondAddress;
    settings("n1", firstAddress, seeds).init();
    try (KvNode first = settings("n1", firstAddress, seeds).start()) {
      var _ = first.kv().put("a".getBytes(UTF_8), "b".getBytes(UTF_8));
      try (KvNode second = settings("n2", secondAddress, seeds).start()) {
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> {
              GroupMember joined = first.members().get("n2");
              return joined != null && joined.role() == VOTER;
            });
        // javadoc: GroupMember
        for (GroupMember member : first.members().values()) {
          member.trouble().ifPresent(why -> System.out.println(member.id() + ": " + why));
        }
        // javadoc ends
        assertThat(second.kv().get("a".getBytes(UTF_8))).isEqualTo("b".getBytes(UTF_8));
        first.removeMember("n2", Duration.ofMinutes(1));
        assertThat(first.members()).containsOnlyKeys("n1");
      }
      var _ = first.kv().put("a".getBytes(UTF_8), "c".getBytes(UTF_8));
    }
  }

  @Test
  void theReplicaThatIsLeftBeginsANewGroup() {
    Path dir = folder.resolve("left");
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode old = KvNode.open(dir)) {
      var _ = old.kv().put("a".getBytes(UTF_8), "b".getBytes(UTF_8));
    }
    // javadoc: Recovery
    try (Recovery recovery = Recovery.open(dir)) {
      System.out.println("the log ends at " + recovery.last()); // take the replica with the highest
      recovery.begin("orders-2", address);
    }
    // javadoc ends
    try (KvNode left =
        KvNode.builder()
            .dataDir(dir)
            .peer("n1", address)
            .seeds(address)
            .cluster("orders-2")
            .start()) {
      assertThat(left.kv().get("a".getBytes(UTF_8))).isEqualTo("b".getBytes(UTF_8));
    }
  }
}
