// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.s3.Nodes.PATIENCE;
import static io.kvorum.s3.Nodes.bytes;
import static io.kvorum.s3.Nodes.keep;
import static io.kvorum.s3.Nodes.kept;
import static io.kvorum.s3.Nodes.put;
import static io.kvorum.s3.Nodes.random;
import static io.kvorum.s3.Nodes.restored;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.MvccStore;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.testkit.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;

/** The buckets that the manual recommends, on a real server. */
@Tag("slow")
@Timeout(400)
@Execution(ExecutionMode.CONCURRENT)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecommendedBucketsTest {

  private @Nullable S3Server started;

  @BeforeAll
  void start(@TempDir Path dir) throws IOException {
    started = S3Server.start(dir);
  }

  @AfterAll
  void stop() throws IOException {
    if (started != null) {
      started.close();
    }
  }

  private S3Client admin() {
    return requireNonNull(started).client();
  }

  private S3Folder.Builder folder(String path, String accessKey) {
    return S3Folder.builder("s3://" + path)
        .endpoint(requireNonNull(started).endpoint())
        .region(S3Server.REGION)
        .keys(accessKey, S3Server.SECRET_KEY);
  }

  @Test
  void withVersioning(@TempDir Path dir) throws IOException {
    admin().createBucket(bucket -> bucket.bucket("versioned"));
    admin()
        .putBucketVersioning(bucket ->
            bucket.bucket("versioned").versioningConfiguration(all -> all.status("Enabled")));
    assertWorks(folder("versioned/orders", S3Server.ACCESS_KEY), dir);
    assertThat(admin().listObjectVersions(all -> all.bucket("versioned")).deleteMarkers())
        .isNotEmpty();
  }

  @Test
  void withObjectLock(@TempDir Path dir) throws IOException {
    admin().createBucket(bucket -> bucket.bucket("locked").objectLockEnabledForBucket(true));
    ObjectLockRule oneDay =
        ObjectLockRule.builder().defaultRetention(all -> all.mode("COMPLIANCE").days(1)).build();
    admin()
        .putObjectLockConfiguration(bucket ->
            bucket
                .bucket("locked")
                .objectLockConfiguration(lock -> lock.objectLockEnabled("Enabled").rule(oneDay)));
    assertWorks(folder("locked/orders", S3Server.ACCESS_KEY), dir);
    assertThat(
            admin()
                .headObject(end -> end.bucket("locked").key("orders/END"))
                .objectLockModeAsString())
        .isEqualTo("COMPLIANCE");
  }

  @Test
  void withThePolicyOfTheManual(@TempDir Path dir) throws IOException {

    assertWorks(folder("backups/orders", S3Server.LIMITED_USER), dir);
    try (S3Folder other = folder("backups/other", S3Server.LIMITED_USER).open()) {
      assertThatThrownBy(() -> BackupFolder.list(other.path())).hasMessageContaining("403");
    }
  }

  private static void assertWorks(S3Folder.Builder builder, Path dir) throws IOException {
    Requests requests = new Requests();
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (S3Folder bucket = requests.open(builder);
        KvNode node =
            KvNode.builder()
                .dataDir(dir.resolve("node"))
                .peer("n1", address)
                .seeds(address)
                .replicas(1)
                .startTimeout(Duration.ofMinutes(1))
                .requestTimeout(PATIENCE)
                .checkBackupsBeforeFounding(bucket.path())
                .start()) {
      Path folder = bucket.path();
      put(node, "first");
      try (LogArchiver backup = keep(node, folder)) {
        kept(
            backup,
            node.kv().putStream(bytes("large"), new ByteArrayInputStream(random(5 << 20, 1))));
        kept(backup, put(node, "archived"));
        kept(backup, put(node, "archived later"));
      }
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("archived later");
      put(node, "second");
      backUpFirstGroup(node, folder);
      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).hasSize(1);
      requests.deleted.clear();
      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).isEmpty();
      assertThat(requests.deleted).isEmpty();

      for (String failing : List.of("/unfinished-", "/BACKUP")) {
        put(node, "not backed up");
        requests.isRefused = key -> key.contains(failing);
        assertThatThrownBy(() -> backUpFirstGroup(node, folder)).hasMessageContaining(failing);
        requests.isRefused = key -> false;
        assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).isEmpty();
        assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("second");
      }

      put(node, "third");
      Backup last = backUpFirstGroup(node, folder);
      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).hasSize(1);
      assertThat(requests.deleted).noneMatch(key -> key.endsWith(".parts"));
      assertThat(BackupFolder.list(folder)).containsExactly(last);
      try (LogArchiver backup = keep(node, folder)) {
        put(node, "last");
      }
      assertThat(BackupFolder.verify(folder).problems()).isEmpty();
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("last");
    }
  }
}
