// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.cluster.restore.Restore;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Fills, harms and restores folders of backups. */
final class Folders {

  static final Duration PATIENCE = Duration.ofSeconds(90);
  static final Duration SELDOM = Duration.ofDays(1);
  static final String PART = "[0-9a-f]{64}";
  static final String LOG = "log-\\d+_\\d+";

  private static final byte[] KEY = "number".getBytes(UTF_8);

  private Folders() {}

  static KvNode start(KvNode.Builder builder) {
    KvNode node = builder.start();
    await().atMost(PATIENCE).until(() -> node.ready().isYes() && node.featureLevel() >= 3);
    return node;
  }

  static Commit put(KvNode node, String value) {
    return node.kv().put(KEY, value.getBytes(UTF_8));
  }

  /** Keeps the folder of one group, and waits for the first backup. */
  static LogArchiver keep(KvNode node, Path backups) {
    LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM);
    await().atMost(PATIENCE).until(() -> kept.reached().index() >= 0);
    return kept;
  }

  /** The last value of {@link #put} in a restored store. */
  static String restored(Path source, long upTo) throws IOException {
    Path dir = Files.createTempDirectory(source.getParent(), "restored");
    try (CheckpointableStore store =
        RocksMvccStore.open(dir.resolve("store"), StoreOptions.defaults())) {
      Commit last =
          new Restore(store, BlobStore.open(dir.resolve("parts")), dir.resolve("restoring"))
              .fillFirst(source, upTo)
              .last();
      byte[] value = store.getAt(KEY, last.timestamp());
      return value == null ? "" : new String(value, UTF_8);
    }
  }

  /** Neither kind of backup is written, and the folder keeps its files. */
  static void assertRefused(KvNode node, Path backups, String reason) throws IOException {
    List<Path> before = find(backups, ".*");
    assertThatThrownBy(() -> Archivers.backUpFirstGroup(node, backups))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(reason);
    try (LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
      await().atMost(PATIENCE).until(() -> kept.problem().isPresent());
      assertThat(kept.problem().orElseThrow()).hasMessageContaining(reason);
    }
    assertThat(find(backups, ".*")).isEqualTo(before);
  }

  static List<Path> find(Path dir, String name) throws IOException {
    try (Stream<Path> files = Files.walk(dir)) {
      return files.filter(file -> file.getFileName().toString().matches(name)).sorted().toList();
    }
  }

  static void flip(Path file, long at) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(at);
      int old = bytes.read();
      bytes.seek(at);
      bytes.write(old ^ 1);
    }
  }

  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else {
          var _ = Files.copy(file, target);
        }
      }
    }
  }
}
