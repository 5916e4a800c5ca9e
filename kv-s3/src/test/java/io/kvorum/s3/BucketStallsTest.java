// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.s3.Nodes.open;
import static io.kvorum.s3.Nodes.put;
import static io.kvorum.s3.Nodes.random;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.s3.MemoryServer.Fault;
import io.kvorum.s3.MemoryServer.Stall;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A request to a server that stalls ends at its limit, and a broken-off backup frees its lock. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BucketStallsTest {

  @TempDir Path dir;

  @Test
  void aStalledUploadOverHttpsIsRepeated() throws Exception {
    try (MemoryServer server = MemoryServer.withTls(dir.resolve("ca.pem"));
        Bucket bucket = server.folder().ca(dir.resolve("ca.pem")).connect(Scheduler.SYSTEM)) {
      byte[] content = random(4_300_000, 1); // more than the buffers of both sockets hold
      server.nextStall.set(Stall.BEFORE_UPLOAD);

      assertThat(bucket.put("f/large", content, null)).isPresent();

      assertThat(server.nextStall.get()).isNull();
      assertThat(server.items).extractingByKey("f/large").returns(content, item -> item.content());
    }
  }

  /* The limit is 5 s, and the longest silence of any request 30 s. */
  @ParameterizedTest
  @CsvSource({"true, BEFORE_ANSWER", "true, IN_ANSWER", "false, IN_ANSWER"})
  @Timeout(value = 28, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aStalledAnswerIsAskedForAgain(boolean hasTls, Stall stall) throws Exception {
    Path ca = dir.resolve("ca.pem");
    try (MemoryServer server = hasTls ? MemoryServer.withTls(ca) : new MemoryServer();
        Bucket bucket =
            (hasTls ? server.folder().ca(ca) : server.folder()).connect(Scheduler.SYSTEM)) {
      assertThat(bucket.put("f/a", new byte[1], null)).isPresent();
      server.nextStall.set(stall);

      assertThat(bucket.children("f/")).containsExactly("f/a");
      assertThat(server.keys("LIST", "")).hasSize(2);
    }
  }

  @Test
  void aServerThatNeverShakesHandsIsUnavailable() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      S3Folder.Builder builder =
          S3Folder.builder("s3://backups")
              .endpoint("https://127.0.0.1:" + silent.getLocalPort())
              .region(S3Server.REGION)
              .keys(S3Server.ACCESS_KEY, S3Server.SECRET_KEY);
      builder.patience = Duration.ZERO;
      try (S3Folder folder = builder.open()) {
        assertThatThrownBy(() -> Files.readAllBytes(folder.path().resolve("END")))
            .isInstanceOf(UnavailableException.class);
      }
    }
  }

  @Test
  void aBackupThatIsInterruptedInAnyRequestFreesItsLock() throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder folder = server.folder().open();
        KvNode node = open(dir)) {
      put(node, "value");
      node.backup(folder.path().resolve("whole"));
      Thread caller = Thread.currentThread();
      int failed = 0;
      for (int at = server.calls.size(); at > 0; at--) {
        AtomicInteger left = new AtomicInteger(at);
        server.rule =
            call -> {
              if (left.decrementAndGet() == 0) {
                caller.interrupt();
              }
              return Fault.NONE;
            };
        Path target = folder.path().resolve("run" + at);

        Throwable thrown = catchThrowable(() -> node.backup(target));

        assertThat(Thread.interrupted()).as("request %d", at).isEqualTo(left.get() <= 0);
        if (thrown != null) {
          assertThat(thrown).isInstanceOf(KvException.class);
          failed++;
        }
        assertNoLockIsHeld(server);
      }
      assertThat(failed).isPositive();
      assertThat(BackupFolder.list(folder.path().resolve("whole"))).hasSize(1);
    }
  }

  @Test
  void aBackupThatIsRefusedFreesItsLock() throws IOException {
    try (MemoryServer server = new MemoryServer();
        S3Folder folder = server.folder().open();
        KvNode node = open(dir)) {
      server.rule = call -> call.isRead() || call.is("PUT", "LOCK") ? Fault.NONE : Fault.DENIED;

      assertThatThrownBy(() -> node.backup(folder.path())).hasMessageContaining("403");

      assertThat(server.keys("PUT", "LOCK")).isNotEmpty();
      assertNoLockIsHeld(server);
    }
  }

  private static void assertNoLockIsHeld(MemoryServer server) {
    server.items.forEach((key, item) -> {
      if (key.endsWith("LOCK")) {
        assertThat(new String(item.content(), US_ASCII)).as(key).isEqualTo("free\n");
      }
    });
  }
}
