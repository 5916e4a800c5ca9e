// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIf;
import org.junit.jupiter.api.io.TempDir;

/** What a client's mirrors cost, and how new they stay, while only other keys are written. */
@Timeout(300)
@Tag("slow")
@Simulated
@DisabledIf(value = "hasRealNodes", disabledReason = "only the simulated network counts bytes")
class IdleMirrorsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] OTHER = "other".getBytes(UTF_8);
  private static final int MIRRORS = 30;
  private static final Duration PERIOD = Duration.ofSeconds(8);
  private static final long STEP_MILLIS = 20;

  /**
   * All mirrors share two polls a second for their progress, however many they are. A poll has 50
   * to 70 bytes; it is longer if it names an additional group.
   */
  private static final long SHARED_BYTES_A_SECOND = 2 * 80;

  @TempDir Path folder;

  private final List<KvMirror<String, String>> mirrors = new ArrayList<>();
  private KvNode node;
  private KvorumClient client;
  private String address;

  /* The property is false inside of the simulation, too. */
  static boolean hasRealNodes() {
    return "false".equals(System.getProperty("kvorum.simulated")) && !TestWorld.isSimulated();
  }

  @BeforeEach
  void start() {
    address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvNode.Builder replica = KvNode.builder().dataDir(folder).peer("n1", address);
    replica.init();
    node = replica.start();
    client = KvorumClient.builder().seeds(address).start();
  }

  @AfterEach
  void stop() {
    mirrors.forEach(KvMirror::close);
    client.close();
    node.close();
  }

  @Test
  void inOneGroup() throws InterruptedException {
    costNoMoreBesideWrites(node.kv(), client.kv());
    seeTheirOwnWrites(node.kv());
  }

  @Test
  void inAShardedStore() throws InterruptedException {
    for (String group : List.of("a", "b")) {
      var _ = node.groups().add(group, "n1=" + address).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all("a"));
    costNoMoreBesideWrites(node.groups().sharded(), client.sharded());
    node.groups().move(KeyRange.prefix("m1".getBytes(UTF_8)), "b", PATIENCE);
    seeTheirOwnWrites(node.groups().sharded());
  }

  private static KvMap<String, String> map(ReplicatedKv kv, int number) {
    return kv.map("m" + number + "/", Codec.utf8(), Codec.utf8());
  }

  private void costNoMoreBesideWrites(ReplicatedKv writer, ReplicatedKv reader)
      throws InterruptedException {
    writer.put(OTHER, OTHER);
    for (int i = 0; i < MIRRORS; i++) {
      mirrors.add(map(reader, i).mirror(10, PATIENCE));
      Thread.sleep(70); // so that their progress is due at different times
    }
    Thread.sleep(3_000);

    long quiet = bytesOf(() -> {});
    long busy = bytesOf(() -> writer.put(OTHER, OTHER));

    assertThat(busy - quiet).isLessThan(PERIOD.toSeconds() * SHARED_BYTES_A_SECOND);
    long last = writer.put(OTHER, OTHER).timestamp();
    mirrors.forEach(mirror -> mirror.await(last, Duration.ofSeconds(1)));
  }

  private long bytesOf(Runnable step) throws InterruptedException {
    long before = TestWorld.requestBytes();
    long end = System.nanoTime() + PERIOD.toNanos();
    while (System.nanoTime() - end < 0) {
      step.run();
      Thread.sleep(STEP_MILLIS);
      assertThat(mirrors).allMatch(mirror -> mirror.age().toMillis() < 2_000);
    }
    return TestWorld.requestBytes() - before;
  }

  private void seeTheirOwnWrites(ReplicatedKv writer) {
    for (int i = 0; i < MIRRORS; i++) {
      mirrors.get(i).await(map(writer, i).put("k", "v" + i).timestamp(), PATIENCE);
      assertThat(mirrors.get(i).get("k")).isEqualTo("v" + i);
    }
  }
}
