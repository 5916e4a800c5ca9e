// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.s3.Nodes.PATIENCE;
import static io.kvorum.s3.Nodes.open;
import static io.kvorum.s3.Nodes.put;
import static io.kvorum.s3.Nodes.restored;
import static io.kvorum.s3.Nodes.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreLockedException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.s3.MemoryServer.Call;
import io.kvorum.s3.MemoryServer.Fault;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unusual answers of a server, and what a failed backup leaves behind. */
@Tag("slow")
@Tag("gate")
@Timeout(400)
@Execution(ExecutionMode.CONCURRENT)
class BucketIncidentsTest {

  @TempDir Path dir;

  private final MemoryServer server = new MemoryServer();
  private final S3Folder bucket = server.folder().open();
  private final Path folder = bucket.path();

  BucketIncidentsTest() throws IOException {}

  @AfterEach
  void close() {
    bucket.close();
    server.close();
  }

  private void when(Predicate<Call> test, Fault fault) {
    server.rule = call -> test.test(call) ? fault : Fault.NONE;
  }

  private void backUp(String... values) {
    try (KvNode node = open(dir.resolve("node"))) {
      for (String value : values) {
        put(node, value);
        node.backup(folder);
      }
    }
  }

  private void assertRestores(Path from, String value) throws IOException {
    assertThat(BackupFolder.verify(from).problems()).isEmpty();
    assertThat(restored(from, MvccStore.LATEST, dir)).isEqualTo(value);
  }

  @Test
  void emptyPagesAreFollowedButNotForever() throws IOException {
    when(
        call -> call.is("LIST", "") && !call.query().containsKey("continuation-token"),
        Fault.EMPTY_PAGE);
    backUp("one");
    assertRestores(folder, "one");
    when(call -> call.is("LIST", ""), Fault.EMPTY_PAGE);
    assertThatThrownBy(() -> BackupFolder.holdsBackups(folder))
        .hasMessageContaining("no valid continuation token");
  }

  @Test
  void aCutDeleteIsRepeatedAndNoRequestLeavesTheFolder() throws IOException {
    Set<String> tried = ConcurrentHashMap.newKeySet();
    when(
        call -> call.is("DELETE_MANY", "") && tried.add(new String(call.body(), UTF_8)),
        Fault.CUT_UNDONE);
    backUp("one", "two");
    Path pruned = BackupFolder.prune(folder, 1, Duration.ZERO).get(0);
    assertThat(server.items.keySet()).noneMatch(key -> key.contains(pruned.getFileName() + "/"));
    assertRestores(folder, "two");
    assertThat(server.calls)
        .allMatch(call -> call.is("DELETE_MANY", "") || call.key().startsWith("f/"));
  }

  @Test
  void aConflictOfConditionalWritesIsRetried() throws IOException {
    Set<String> tried = ConcurrentHashMap.newKeySet();
    when(call -> call.is("PUT", "") && tried.add(call.key()), Fault.CONFLICT);
    backUp("one");
    assertRestores(folder, "one");
  }

  @Test
  void errorsNameTheRegionAndTheEndpoint() {
    when(call -> true, Fault.WRONG_REGION);
    assertThatThrownBy(() -> BackupFolder.list(folder))
        .hasMessageContaining("set the region to eu-west-1");
    String endpoint = "http://127.0.0.1:" + FreePorts.choose(1).get(0);
    try (S3Folder wrong = server.folder().endpoint(endpoint).open()) {
      assertThatThrownBy(() -> BackupFolder.list(wrong.path())).hasMessageContaining(endpoint);
    }
  }

  @Test
  void aLeaseThatWasNotReleasedKeepsOnlyOthersOut() throws IOException {
    BackupStorage storage = BackupStorage.of(folder);
    try (BackupStorage.Lock lock = storage.lock(folder)) {
      when(call -> true, Fault.AWAY);
    }
    when(call -> true, Fault.NONE);
    try (S3Folder other = server.folder().open()) {
      assertThatThrownBy(() -> BackupStorage.of(other.path()).lock(other.path()))
          .isInstanceOf(StoreLockedException.class);
    }
    try (BackupStorage.Lock again = storage.lock(folder)) {
      assertThatThrownBy(() -> storage.lock(folder)).isInstanceOf(StoreLockedException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFailedBackupSurvivesAPruneAndIsNoDamageInADownload(boolean mayDelete) throws IOException {
    backUp("one", "two");
    when(
        call -> call.is("PUT", "/BACKUP") || (!mayDelete && call.kind().startsWith("DELETE")),
        Fault.DENIED);
    assertThatThrownBy(() -> backUp("failed")).hasMessageContaining("/BACKUP");
    when(call -> true, Fault.NONE);
    assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).hasSize(1);
    assertThat(server.items.keySet()).filteredOn(key -> key.endsWith("/CURRENT")).hasSize(2);

    for (Map.Entry<String, MemoryServer.Item> object : server.items.entrySet()) {
      Path file = dir.resolve(object.getKey());
      Files.createDirectories(requireNonNull(file.getParent()));
      Files.write(file, object.getValue().content());
    }
    assertRestores(dir.resolve("f"), "two");
    assertThat(BackupFolder.prune(dir.resolve("f"), 1, Duration.ZERO)).isEmpty();
    assertRestores(dir.resolve("f"), "two");
  }

  @Test
  void aBackupThatALowDiskEndsSaysSo() throws IOException {
    KvNode.Builder settings = KvNode.builder().dataDir(dir).requestTimeout(PATIENCE);
    try (KvNode node = settings.start()) {
      put(node, "one");
    }
    try (KvNode node = settings.diskReserve(2 * Files.getFileStore(dir).getTotalSpace()).start()) {
      until(() -> node.ready().isYes());
      server.rule =
          call -> {
            for (int i = 0; i < 4 && call.is("PUT", "unfinished-"); i++) {
              node.kv().delete(Nodes.KEY);
              node.checkpoint(PATIENCE);
            }
            return Fault.NONE;
          };
      assertThatThrownBy(() -> node.backup(folder))
          .hasMessageContaining("the node's disk is low on space");
    }
  }

  @Test
  void eachStageReportsItsWholeSize() {
    List<String> complete = new CopyOnWriteArrayList<>();
    Stage.Observer observer =
        (task, unit, total) -> {
          AtomicLong done = new AtomicLong();
          return new Stage(
              done::addAndGet,
              () -> {
                if (total == Stage.UNKNOWN ? done.get() > 0 : done.get() == total) {
                  complete.add(task);
                }
              });
        };
    try (KvNode node = open(dir.resolve("node"))) {
      for (Path to : List.of(folder, dir.resolve("disk"))) {
        Stage.observe(observer, () -> node.backup(to));
        Stage.observe(observer, () -> BackupFolder.verify(to));
        Stage.observe(
            observer,
            () -> KvNode.builder().dataDir(dir.resolve("from-" + to.getFileName())).restore(to));
      }
    }
    assertThat(String.join(" ", complete))
        .isEqualTo(
            "comparing uploading downloading reading checking downloading"
                + " copying verifying reading checking verifying copying");
  }
}
