// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreLockedException;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two of three replicas are lost for good. */
@Timeout(120)
@Tag("slow")
class RecoveryTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private final List<String> addresses = new ArrayList<>();

  @BeforeEach
  void choosePorts() throws IOException {
    for (int i = 0; i < 3; i++) {
      addresses.add("127.0.0.1:" + ReservedPort.next());
    }
  }

  private KvNode.Builder described(int number) {
    return KvNode.builder()
        .dataDir(folder.resolve("n" + number))
        .peer("n" + number, addresses.get(number - 1));
  }

  private KvNode ofThree(int number) {
    String group = "n1=" + addresses.get(0) + ",n2=" + addresses.get(1) + ",n3=" + addresses.get(2);
    return described(number).group(group).start();
  }

  @Test
  void theOneThatIsLeftGoesOnInANewCluster() {
    LogPosition written;
    try (KvNode n1 = ofThree(1);
        KvNode n2 = ofThree(2);
        KvNode n3 = ofThree(3)) {
      written = n2.kv().withTimeout(PATIENCE).put(KEY, KEY).position();
      var _ = n1.awaitApplied(written.index(), PATIENCE);
      assertThatThrownBy(() -> Recovery.open(folder.resolve("n1")))
          .isInstanceOf(StoreLockedException.class);
      assertThat(n3.id()).isEqualTo("n3");
    }
    try (Recovery recovery = Recovery.open(folder.resolve("n1"))) {
      assertThat(recovery.replica()).isEqualTo("n1");
      assertThat(recovery.members()).containsOnlyKeys("n1", "n2", "n3");
      assertThat(recovery.last()).isGreaterThanOrEqualTo(written);
      assertThatThrownBy(() -> recovery.begin("kvorum", addresses.get(0)))
          .isInstanceOf(InvalidArgumentException.class);
      recovery.begin("second", addresses.get(0));
    }
    try (KvNode n1 = described(1).cluster("second").start();
        KvNode old2 = ofThree(2);
        KvNode old3 = ofThree(3)) {
      assertThat(n1.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
      assertThat(n1.kv().put(KEY, "new".getBytes(UTF_8)).position().index())
          .isGreaterThan(written.index());
      assertThat(n1.members()).containsOnlyKeys("n1");
      // What is left of the old group is one for itself.
      assertThat(old2.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
      assertThat(old3.leader()).isNotEmpty();
      assertThat(n1.kv().get(KEY)).isEqualTo("new".getBytes(UTF_8));
    }
    assertThatThrownBy(() -> ofThree(1))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("cluster second");
    try (KvNode n1 = described(1).cluster("second").start()) {
      assertThat(n1.kv().get(KEY)).isEqualTo("new".getBytes(UTF_8));
    }
  }

  @Test
  void aRecoveryThatWasInterruptedIsDoneAgain() throws IOException {
    Path dir = folder.resolve("n1");
    try (KvNode n1 = described(1).start()) {
      n1.kv().put(KEY, KEY);
      n1.groups().add("further", "n1=" + addresses.get(0)).kv().withTimeout(PATIENCE).put(KEY, KEY);
      await().atMost(PATIENCE).until(() -> n1.ready().isYes());
    }
    ReplicaIdentity.read(dir).beginRecovery("second");
    ReplicaIdentity.read(dir.resolve("groups/further")).beginRecovery("second/further");
    assertThatThrownBy(() -> described(1).cluster("second").start())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("was interrupted; repeat the recovery");
    try (Recovery recovery = Recovery.open(dir)) {
      assertThat(recovery.cluster()).isEqualTo("kvorum");
      recovery.begin("third", addresses.get(0));
    }
    try (KvNode n1 = described(1).cluster("third").start()) {
      await().atMost(PATIENCE).until(() -> n1.ready().isYes());
      assertThat(n1.groups().get("further").kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(KEY);
      assertThat(n1.kv().get(KEY)).isEqualTo(KEY);
    }
  }
}
