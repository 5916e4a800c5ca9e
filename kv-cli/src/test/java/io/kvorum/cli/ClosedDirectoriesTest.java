// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.GeneratedValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Other users reach no data, even in directories that were there before and are open to them. */
@Tag("slow")
@Timeout(300)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Linux: file modes")
final class ClosedDirectoriesTest {

  private static final byte[] SECRET = "a secret value".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void noNewDirectoryInAnOpenOneIsOpen() throws IOException {
    List<Path> open = new ArrayList<>();
    for (String name : List.of("node", "backups", "restored", "store", "parent")) {
      open.add(withMode(name, "rwxr-xr-x"));
    }
    try (KvNode node = KvNode.open(open.get(0));
        LogArchiver kept = Archivers.ofFirstGroup(node, open.get(1), Duration.ofDays(1))) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> kept.reached().index() >= 0 && node.featureLevel() >= 3);
      Commit last = node.kv().putStream(SECRET, new GeneratedValue(1, 5 << 20).stream());
      await().atMost(Duration.ofMinutes(1)).until(() -> !last.position().isAfter(kept.reached()));
      node.backup(open.get(4).resolve("single"));
    }
    KvNode.builder().dataDir(open.get(2)).restore(open.get(1));
    KvNode.builder().dataDir(open.get(4).resolve("new")).restore(open.get(1));
    try (CheckpointableStore store = RocksMvccStore.open(open.get(3), StoreOptions.defaults())) {
      var _ = store.checkpoint(open.get(4).resolve("checkpoint"));
    }

    String shared = sharedWithGroup();
    for (Path parent : open) {
      assertThat(mode(parent)).isEqualTo("rwxr-xr-x");
      assertThat(DurableFiles.list(parent))
          .filteredOn(Files::isDirectory)
          .isNotEmpty()
          .allSatisfy(dir ->
              assertThat(mode(dir))
                  .as(dir.toString())
                  .isEqualTo(parent.endsWith("backups") ? shared : "rwx------"));
      for (Path file : DurableFiles.list(parent)) {
        if (Files.isRegularFile(file)) {
          assertThat(new String(Files.readAllBytes(file), UTF_8))
              .as(file.toString())
              .doesNotContain("secret");
        }
      }
    }
  }

  @Test
  void aFolderThatIsSharedWithAGroupStaysSo() throws IOException {
    Path inner = withMode("shared", "rwxr-x---").resolve("a/b");
    DurableFiles.create(inner);
    assertThat(mode(inner)).isEqualTo(sharedWithGroup());
  }

  /* 750, less the umask, which a plain directory shows. */
  private String sharedWithGroup() throws IOException {
    String plain = mode(Files.createDirectory(folder.resolve("plain")));
    return plain.substring(0, 4) + "-" + plain.charAt(5) + "---";
  }

  private Path withMode(String name, String mode) throws IOException {
    return Files.setPosixFilePermissions(
        Files.createDirectory(folder.resolve(name)), PosixFilePermissions.fromString(mode));
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
