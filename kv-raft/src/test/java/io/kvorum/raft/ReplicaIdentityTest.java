// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A directory has one owner for good. */
@Timeout(60)
@Tag("slow")
class ReplicaIdentityTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private Path dir;

  @BeforeEach
  void use() {
    dir = folder.resolve("data");
    try (KvNode node = start("a: \n#b", "n1")) {
      assertThat(node.kv().put(KEY, KEY).timestamp()).isPositive();
    }
  }

  /* On any free port as n1; as another one it gets no further than to its directory. */
  private KvNode start(String cluster, String id) {
    KvNode.Builder builder = KvNode.builder().dataDir(dir).cluster(cluster);
    return (id.equals("n1") ? builder : builder.peer(id, "127.0.0.1:1")).start();
  }

  @Test
  void itsOwnerFindsItsDataAgain() {
    assertOwnerFindsItsData();
  }

  private void assertOwnerFindsItsData() {
    try (KvNode node = start("a: \n#b", "n1")) {
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void anotherClusterAndAnotherReplicaAreRefusedAndChangeNothing() {
    assertThatThrownBy(() -> start("b", "n1"))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(
            "of replica n1 of cluster a: \n#b, but this node is configured as"
                + " replica n1 of cluster b");
    assertThatThrownBy(() -> start("a: \n#b", "n2"))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("this node is configured as replica n2 of cluster a: \n#b");
    assertOwnerFindsItsData();
  }

  @Test
  void aUsedDirectoryThatDoesNotSayWhoseItIsIsRefused() throws IOException {
    Files.delete(dir.resolve(ReplicaIdentity.FILE));
    assertThatThrownBy(() -> start("a: \n#b", "n1"))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("IDENTITY is missing");
    assertThat(dir.resolve(ReplicaIdentity.FILE)).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "cluster=a", "replica=n1", "cluster=\\\\u00zz"})
  void aDamagedFileIsRefused(String text) throws IOException {
    Path file = Files.writeString(dir.resolve(ReplicaIdentity.FILE), text);
    assertThatThrownBy(() -> start("a: \n#b", "n1"))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("does not identify the replica");
    assertThat(file).hasContent(text);
  }

  @Test
  void aFileThatIsCutOrChangedAnywhereIsRefused() throws IOException {
    Path file = dir.resolve(ReplicaIdentity.FILE);
    byte[] whole = Files.readAllBytes(file);
    int lines = Files.readString(file).indexOf('\n');
    for (int at = 0; at < whole.length; at++) {
      Files.write(file, Arrays.copyOf(whole, at));
      assertThatThrownBy(() -> ReplicaIdentity.read(dir), "cut at %d", at)
          .isInstanceOf(StoreCorruptException.class);
      if (at >= lines) {
        byte[] changed = whole.clone();
        changed[at] ^= 1;
        Files.write(file, changed);
        assertThatThrownBy(() -> ReplicaIdentity.read(dir), "changed at %d", at)
            .isInstanceOf(StoreCorruptException.class);
      }
    }
    isRefusedByName(file);
  }

  /** As versions up to 0.3 read and write it. */
  @Test
  void anEarlierVersionReadsTheFileAndWritesOneThatIsRead() throws IOException {
    Path file = dir.resolve(ReplicaIdentity.FILE);
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(file)));
    assertThat(properties).containsEntry("replica", "n1");
    assertThat(properties.toString()).doesNotContain("crc");
    properties.setProperty("votesAbove", "1");
    StringWriter text = new StringWriter();
    properties.store(text, null);

    Files.writeString(file, text.toString().strip());
    isRefusedByName(file);
    Files.writeString(file, text.toString());
    assertOwnerFindsItsData();
  }

  @Test
  void aListOfMembersThatIsCutAnywhereIsRefused() throws IOException {
    Path file = DurableFiles.list(dir.resolve("raft")).get(0).resolve("current/raft-meta.conf");
    byte[] whole = Files.readAllBytes(file);
    for (int length = 0; length < whole.length; length++) {
      Files.write(file, Arrays.copyOf(whole, length));
      assertThatThrownBy(() -> StoredMembers.read(file.resolveSibling(".")), "cut at %d", length)
          .isInstanceOf(StoreCorruptException.class);
    }
    isRefusedByName(file);
    Files.write(file, new byte[0]);
    isRefusedByName(file);
    Files.delete(file); // as the refusal advises
    assertOwnerFindsItsData();
  }

  private void isRefusedByName(Path file) {
    assertThatThrownBy(() -> start("a: \n#b", "n1"))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(file.toString());
    assertThat(ReplicaCheck.check(dir).stream().flatMap(part -> part.report().problems().stream()))
        .singleElement()
        .asString()
        .contains(file.toString());
  }

  @Test
  void aFileThatIsNoTextIsRefused() throws IOException {
    Files.write(dir.resolve(ReplicaIdentity.FILE), new byte[] {(byte) 0xFF, (byte) 0xFE});
    assertThatThrownBy(() -> start("a: \n#b", "n1"))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("does not identify the replica");
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "local"})
  void aPartThatIsMissingIsRefused(String part) throws IOException {
    Files.move(dir.resolve(part), folder.resolve("away"));
    assertThatThrownBy(() -> start("a: \n#b", "n1"))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(part)
        .hasMessageContaining("is missing, although the directory has been used before");
    assertThat(dir.resolve(part)).doesNotExist();
    Files.move(folder.resolve("away"), dir.resolve(part));
    assertOwnerFindsItsData();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostStoreComesBackUnlessTheLogEndsBeforeItsHistory(boolean checkpoints) throws IOException {
    dir = folder.resolve("lone");
    FaultyRoute route = new FaultyRoute();
    route.withoutHistory = true;
    try (KvNode node =
        ((NodeBuilder) KvNode.builder()).route(route).dataDir(dir).cluster("a").start()) {
      FaultyRoute.letTimePass(node);
      checkpointIf(checkpoints, node);
    }
    Path older = copy(dir.resolve("raft"), folder.resolve("older"));
    try (KvNode node = start("a", "n1")) {
      await().until(() -> node.featureLevel() == FeatureLevel.NEWEST);
      node.kv().put(KEY, KEY);
      checkpointIf(checkpoints, node);
    }
    Files.move(dir.resolve("store"), folder.resolve("lost"));
    Path newer = Files.move(dir.resolve("raft"), folder.resolve("newer"));
    Files.move(older, dir.resolve("raft"));

    assertThatThrownBy(() -> start("a", "n1").close())
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("neither its store nor its Raft log holds that history");

    Files.move(dir.resolve("raft"), older);
    Files.move(dir.resolve("store"), folder.resolve("of the refused start"));
    Files.move(newer, dir.resolve("raft"));
    try (KvNode node = start("a", "n1")) {
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
    }
  }

  private static void checkpointIf(boolean isWanted, KvNode node) {
    if (isWanted) {
      assertThat(node.checkpoint(Duration.ofSeconds(30)).index()).isPositive();
    }
  }

  private static Path copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
    return to;
  }

  /** As after a crash that came before the file had its name. */
  @Test
  void aStartThatWasCutShortIsRepeated() throws IOException {
    dir = Files.createDirectory(folder.resolve("new"));
    Files.writeString(dir.resolve(ReplicaIdentity.FILE + ".tmp"), "clus");
    Files.createFile(dir.resolve("LOCK"));
    try (KvNode node = start("a", "n1")) {
      assertThat(node.kv().put(KEY, KEY).timestamp()).isPositive();
    }
    assertThatThrownBy(() -> start("a", "n7")).isInstanceOf(InvalidArgumentException.class);
  }
}
