// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.cluster.restore.Restore;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Callable;

/** Writes on a node, keeps its commits, and reads them back from a folder. */
final class Nodes {

  static final Duration PATIENCE = Duration.ofMinutes(2);
  static final Duration DAY = Duration.ofDays(1);
  static final byte[] KEY = bytes("key");

  private Nodes() {}

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static byte[] random(int length, long seed) {
    byte[] value = new byte[length];
    new Random(seed).nextBytes(value);
    return value;
  }

  static void until(Callable<Boolean> condition) {
    await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(condition);
  }

  static KvNode open(Path dir) {
    KvNode node = KvNode.builder().dataDir(dir).requestTimeout(PATIENCE).start();
    until(() -> node.ready().isYes() && node.featureLevel() >= 4);
    return node;
  }

  static Commit put(KvNode node, String value) {
    return node.kv().put(KEY, bytes(value));
  }

  /** Returns once all that the node has applied is kept. */
  static LogArchiver keep(KvNode node, Path folder) {
    long applied = node.appliedPosition().index();
    LogArchiver backup = Archivers.ofFirstGroup(node, folder, DAY);
    until(() -> backup.reached().index() >= applied);
    return backup;
  }

  static Commit kept(LogArchiver backup, Commit commit) {
    until(() -> backup.reached().index() >= commit.position().index());
    return commit;
  }

  /** The last value of {@link #put} in a store that is restored below a directory. */
  static String restored(Path folder, long upTo, Path above) throws IOException {
    Path dir = Files.createTempDirectory(above, "restored");
    try (RocksMvccStore store =
        RocksMvccStore.open(dir.resolve("store"), StoreOptions.defaults())) {
      Commit last =
          new Restore(store, BlobStore.open(dir.resolve("parts")), dir.resolve("scratch"))
              .fillFirst(folder, upTo)
              .last();
      byte[] value = store.getAt(KEY, last.timestamp());
      return value == null ? "" : new String(value, UTF_8);
    } finally {
      DurableFiles.deleteTree(dir);
    }
  }
}
