// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.s3.Nodes.DAY;
import static io.kvorum.s3.Nodes.keep;
import static io.kvorum.s3.Nodes.open;
import static io.kvorum.s3.Nodes.put;
import static io.kvorum.s3.Nodes.restored;
import static io.kvorum.s3.Nodes.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.MvccStore;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.s3.MemoryServer.Call;
import io.kvorum.s3.MemoryServer.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers and policies as providers and their users describe them. */
@Tag("slow")
@Timeout(400)
@Execution(ExecutionMode.CONCURRENT)
class BucketProvidersTest {

  @TempDir Path dir;

  /* Two full backups that share files, commits after them, and a restore. */
  private void assertKeeps(S3Folder.Builder builder) throws IOException {
    try (S3Folder bucket = builder.open();
        KvNode node = open(dir.resolve("node"))) {
      put(node, "first");
      backUpFirstGroup(node, bucket.path());
      put(node, "second");
      try (LogArchiver backup = keep(node, bucket.path())) {
        put(node, "kept");
      }
      assertThat(BackupFolder.list(bucket.path())).hasSize(2);
      assertThat(BackupFolder.verify(bucket.path()).problems()).isEmpty();
      assertThat(restored(bucket.path(), MvccStore.LATEST, dir)).isEqualTo("kept");
    }
  }

  private static Function<Call, Fault> when(Predicate<Call> test, Fault fault) {
    return call -> test.test(call) ? fault : Fault.NONE;
  }

  @ParameterizedTest
  @ValueSource(strings = {"\".*", "[^\"].*"})
  void eitherFormOfAnEtagIsFound(String refused) throws IOException {
    try (MemoryServer server = new MemoryServer()) {
      server.rule = when(call -> call.header("If-Match").matches(refused), Fault.NO_MATCH);
      assertKeeps(server.folder());
      try (S3Folder next = server.folder().open()) { // it finds a lock that was released
        assertThat(BackupFolder.prune(next.path(), 1, Duration.ZERO)).hasSize(1);
      }
    }
  }

  @Test
  void aServerThatMatchesNoEtagIsNamed() throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder bucket = server.folder().open();
        KvNode node = open(dir)) {
      server.rule = when(call -> !call.header("If-Match").isEmpty(), Fault.NO_MATCH);
      ClusterBackup keeper = node.keepClusterBackups(bucket.path(), DAY);
      until(() -> keeper.problem().isPresent());
      assertThat(keeper.problem().orElseThrow()).hasMessageContaining("If-Match");
    }
  }

  @Test
  void oneWriteASecondForEachKeyIsEnough() throws IOException {
    Map<String, Instant> written = new ConcurrentHashMap<>();
    try (MemoryServer server = new MemoryServer()) {
      server.rule =
          call -> {
            Instant now = Instant.now();
            if (call.isRead()) {
              return Fault.NONE;
            } else if (written.getOrDefault(call.key(), Instant.MIN).isAfter(now.minusSeconds(1))) {
              return Fault.THROTTLED;
            }
            written.put(call.key(), now);
            return Fault.NONE;
          };
      assertKeeps(server.folder());
    }
  }

  @ParameterizedTest
  @CsvSource({"alias/orders, aws:kms alias/orders", "aes256, AES256", "AWS:KMS, aws:kms"})
  void eachWriteNamesTheEncryption(String key, String headers) throws IOException {
    String name = "x-amz-server-side-encryption";
    try (MemoryServer server = new MemoryServer()) {
      assertKeeps(server.folder().encryptionKey(key));
      assertThat(server.keys("COPY", "")).isNotEmpty();
      assertThat(server.calls)
          .filteredOn(call -> call.is("PUT", "") || call.is("COPY", ""))
          .extracting(
              call -> (call.header(name) + " " + call.header(name + "-aws-kms-key-id")).strip())
          .containsOnly(headers);
    }
  }

  @Test
  void refusedCopiesAndBatchesHaveSubstitutes() throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder bucket = server.folder().open()) {
      server.rule = when(call -> call.is("COPY", "") || call.is("DELETE_MANY", ""), Fault.UNKNOWN);
      assertKeeps(server.folder());
      assertThat(BackupFolder.prune(bucket.path(), 1, Duration.ZERO)).hasSize(1);
      assertThat(server.items.keySet()).filteredOn(key -> key.endsWith("/CURRENT")).hasSize(1);
    }
  }

  @Test
  void aNodeNeedsNoRightToDelete() throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder bucket = server.folder().open()) {
      Predicate<Call> deletes = call -> call.kind().startsWith("DELETE");
      server.rule = when(deletes.or(call -> call.is("PUT", "/BACKUP")), Fault.DENIED);
      try (KvNode node = open(dir.resolve("node"))) {
        assertThatThrownBy(() -> backUpFirstGroup(node, bucket.path()))
            .hasMessageContaining("/BACKUP");
      }
      server.rule = when(deletes, Fault.DENIED);
      assertKeeps(server.folder());

      server.rule = call -> Fault.NONE;
      assertThat(BackupFolder.prune(bucket.path(), 2, Duration.ZERO)).isEmpty();
      assertThat(server.items.keySet()).filteredOn(key -> key.contains("begun-")).hasSize(2);
      server.rule = when(deletes, Fault.DENIED);
      assertThatThrownBy(() -> BackupFolder.prune(bucket.path(), 1, Duration.ZERO))
          .hasMessageContaining("403");
      assertThat(BackupFolder.list(bucket.path())).hasSize(2);
      server.rule = call -> Fault.NONE;
      assertThat(BackupFolder.prune(bucket.path(), 1, Duration.ZERO)).hasSize(1);
      assertThat(server.items.keySet())
          .filteredOn(key -> key.matches("f/(begun|finished)-.*"))
          .hasSize(2);
    }
  }

  @Test
  void aPrivateAuthorityIsTrustedOnlyWhenNamed() throws Exception {
    Path ca = dir.resolve("ca.pem");
    try (MemoryServer server = MemoryServer.withTls(ca);
        S3Folder distrusting = server.folder().open()) {
      assertThatThrownBy(() -> BackupFolder.list(distrusting.path()))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("certif");
      assertKeeps(server.folder().ca(ca));
    }
  }
}
