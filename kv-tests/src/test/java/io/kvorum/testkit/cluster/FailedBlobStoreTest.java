// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.KvNode;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.GeneratedValue;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@EnabledOnOs(value = OS.LINUX, disabledReason = "Linux's own interfaces: a named pipe")
final class FailedBlobStoreTest {

  private static final byte[] KEY = {1};
  private static final GeneratedValue ONE_BLOB = new GeneratedValue(1, 4 << 20);

  /* A pipe in place of the blob holds the upload up just before it fsyncs the folder. */
  @Test
  void aFinalFailureShowsInTheDiagnosis(@TempDir Path folder) throws Exception {
    Path blobs = folder.resolve("parts");
    Path away = folder.resolve("away");
    try (KvNode node = KvNode.open(folder)) {
      Runnable upload = () -> node.kv().putStream(KEY, ONE_BLOB.stream());
      upload.run();
      assertThat(node.cluster().diagnose().problems()).noneMatch(it -> it.contains("large values"));
      Path blob = DurableFiles.list(blobs).get(0);
      Files.delete(blob);
      assertThat(new ProcessBuilder("mkfifo", blob.toString()).start().waitFor()).isZero();

      CompletableFuture<Void> again =
          CompletableFuture.runAsync(upload, task -> new Thread(task).start());
      try (OutputStream pipe = Files.newOutputStream(blob)) {
        Files.delete(blob);
        Files.move(blobs, away);
        ONE_BLOB.stream().transferTo(pipe);
      }
      assertThatThrownBy(again::join).hasCauseInstanceOf(StoreFailedException.class);
      Files.move(away, blobs);

      assertThatThrownBy(upload::run).isInstanceOf(StoreFailedException.class);
      assertThat(node.cluster().diagnose().problems())
          .anyMatch(problem -> problem.contains("cannot store large values"));
    }
  }
}
