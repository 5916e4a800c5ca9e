// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.checkpoint.CheckpointFile;
import io.kvorum.fsm.checkpoint.Checkpointer;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas, of which n1 has trouble with its disk. */
@Tag("slow")
@Timeout(300)
final class UnfitReplicaTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final long ROOM = 1L << 40;
  private static final byte[] KEY = {0};

  @TempDir Path dir;

  private final AtomicLong free = new AtomicLong(ROOM);
  private final AtomicLong freeOfOthers = new AtomicLong(ROOM);
  private final List<KvNode> nodes = new ArrayList<>();
  private String group = "";

  @BeforeEach
  void start() throws IOException {
    group =
        String.format(
            Locale.ROOT,
            "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d",
            ReservedPort.next(),
            ReservedPort.next(),
            ReservedPort.next());
    for (int i = 1; i <= 3; i++) {
      nodes.add(start(i, "n" + i));
    }
    await().until(() -> nodes.stream().allMatch(node -> node.ready().isYes()));
  }

  private KvNode start(int n, String folder) {
    return new NodeBuilder()
        .freeBytes(n == 1 ? free::get : freeOfOthers::get)
        .dataDir(dir.resolve(folder))
        .peer("n" + n)
        .group(group)
        .requestTimeout(PATIENCE)
        .checkpointBytes(4 << 20)
        .start();
  }

  @AfterEach
  void close() {
    nodes.forEach(KvNode::close);
  }

  @Test
  void aLeaderThatIsLowOnSpaceHandsOverAndIsNotGivenTheLeadAgain() {
    lead();
    free.set(1);

    await().until(() -> n(1).isDiskLow() && (n(2).isLeader() || n(3).isLeader()));
    await()
        .ignoreExceptionsInstanceOf(DiskFullException.class)
        .untilAsserted(() -> n(2).kv().put(KEY, KEY));
    await().until(() -> n(1).ready().reason().startsWith("writes are refused"));
    await()
        .untilAsserted(() ->
            assertThatThrownBy(() -> n(2).transferLeadership("n1", Duration.ofSeconds(1)))
                .hasMessageContaining("n1 is unfit to lead"));

    freeOfOthers.set(1); // as volumes of one size do
    await().until(() -> nodes.stream().allMatch(node -> node.isDiskLow() && node.ready().isYes()));
    assertThat(n(1).kv().get(KEY)).isEqualTo(KEY);

    freeOfOthers.set(ROOM);
    free.set(ROOM);
    lead();
  }

  @Test
  void anUnfitReplicaLeadsIfNoOtherCanWin() {
    n(3).close();
    n(2).kv().put(KEY, KEY);
    free.set(1);
    n(1).close();
    n(2).close();

    nodes.set(0, start(1, "n1"));
    nodes.set(2, start(3, "n3")); // it lacks the write

    assertThat(n(3).kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void aDamagedLeaderHoldsUpNoRefillAndIsRepairedBesideWrites() throws IOException {
    Random random = new Random(1);
    List<byte[]> values = new ArrayList<>();
    for (int i = 0; i < 24; i++) {
      values.add(new byte[256 << 10]);
      random.nextBytes(values.get(i));
      n(1).kv().put(new byte[] {1, (byte) i}, values.get(i));
    }
    RocksMvccStore store = (RocksMvccStore) n(1).groups().first().state().store();
    assertThat(n(1).kv().get(KEY)).isNull(); // it has applied all of them
    store.rewriteFiles(true); // so that no compaction meets the damage first
    n(1).kv().put(KEY, KEY);
    assertThat(n(1).kv().get(KEY)).isEqualTo(KEY);
    n(1).checkpoint(PATIENCE);
    lead();
    Path table =
        Collections.max(
            StoreFiles.of(store).tables(),
            Comparator.comparingLong(file -> file.toFile().length()));
    byte[] content = Files.readAllBytes(table);
    content[content.length / 2] ^= 1;
    Files.write(table, content, StandardOpenOption.WRITE);

    n(3).close();
    nodes.set(2, start(3, "empty"));
    AtomicInteger written = new AtomicInteger();
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          n(2).kv().put(("k" + written.incrementAndGet()).getBytes(UTF_8), KEY);
          return !Files.exists(table) && n(1).ready().isYes() && n(3).ready().isYes();
        });

    n(1).close();
    nodes.set(0, start(1, "n1"));
    for (KvNode node : nodes) {
      for (int i = 0; i < values.size(); i++) {
        assertThat(node.kv().get(new byte[] {1, (byte) i})).isEqualTo(values.get(i));
      }
      for (int i = 1; i <= written.get(); i++) {
        assertThat(node.kv().get(("k" + i).getBytes(UTF_8))).isEqualTo(KEY);
      }
    }
  }

  @Test
  void aDamagedCheckpointIsTakenAnew() throws IOException {
    n(1).checkpoint(PATIENCE);
    Checkpointer checkpointer = checkpointer();
    Path file = fileOfCheckpoint();
    Files.write(file, KEY);

    checkpointer.doubt();

    await().until(() -> hasSoundCheckpoint() && n(1).ready().isYes());
    assertThat(checkpointer.files()).isNotEmpty().allMatch(each -> each.damage().isEmpty());
  }

  /** Nothing reads these files but the scrubber, whose first round begins after 30 seconds. */
  @Test
  void damageThatNoReadMeetsIsFoundAndRepaired() throws IOException {
    byte[] value = new byte[4 << 20];
    new Random(1).nextBytes(value);
    Path part = dir.resolve("n1/parts").resolve(Blob.of(ByteBuffer.wrap(value)).sha256());
    await().until(() -> nodes.stream().allMatch(node -> node.featureLevel() > 1));
    n(1).kv().putStream(KEY, new ByteArrayInputStream(Arrays.copyOf(value, value.length + 1)));
    await().until(() -> Files.exists(part));
    n(1).checkpoint(PATIENCE);
    Path file = fileOfCheckpoint();
    Files.write(file, KEY);
    Files.write(part, KEY);

    await().until(() -> hasSoundCheckpoint() && Arrays.equals(Files.readAllBytes(part), value));
  }

  /* The new checkpoint has the same name if nothing was applied meanwhile. */
  private boolean hasSoundCheckpoint() throws IOException {
    try {
      return !Arrays.equals(Files.readAllBytes(fileOfCheckpoint()), KEY);
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  private Checkpointer checkpointer() {
    return n(1).groups().first().state().machine().checkpointer();
  }

  private Path fileOfCheckpoint() {
    return checkpointer().files().stream()
        .map(CheckpointFile::path)
        .filter(path -> path.endsWith("CURRENT"))
        .findAny()
        .orElseThrow();
  }

  private void lead() {
    await()
        .ignoreExceptionsInstanceOf(UnavailableException.class)
        .untilAsserted(() -> n(1).transferLeadership("n1", PATIENCE));
  }

  private KvNode n(int n) {
    return nodes.get(n - 1);
  }

  private static ConditionFactory await() {
    return Awaitility.await().dontCatchUncaughtExceptions().atMost(PATIENCE.multipliedBy(2));
  }
}
