// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Backups and their pruning need only properties. */
@Timeout(120)
@Tag("slow")
@Tag("gate")
class BackupSettingsTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;

  private AnnotationConfigApplicationContext start(Map<String, String> backup) {
    return PlainContext.start(dir.resolve("data"), "kvorum.backup.", backup);
  }

  private static Map<String, String> bucket(int port) {
    return Map.of(
        "folder", "s3://backups/orders",
        "s3.endpoint", "http://127.0.0.1:" + port,
        "s3.region", "eu-west-1",
        "s3.access-key", "ACCESS",
        "s3.secret-key", "SECRET");
  }

  @Test
  void aFolderIsKeptAndPruned() {
    Path folder = dir.resolve("backups");
    Backup oldest;
    try (KvNode node = KvNode.open(dir.resolve("data"))) {
      var _ = node.kv().put(KEY, KEY);
      oldest = node.backup(folder);
    }
    Commit last;
    try (var context = start(Map.of("folder", folder.toString(), "prune.keep", "1"))) {
      await().atMost(Duration.ofMinutes(1)).until(() -> !Files.exists(oldest.path()));
      last = context.getBean(KvNode.class).kv().put(KEY, KEY);
    }
    assertThat(BackupFolder.verify(folder).spans())
        .anyMatch(span -> span.first() <= last.timestamp() && last.timestamp() <= span.last());
  }

  @Test
  void anUnknownNameThatIsListedStaysTheServicesOwn() {
    var own = Map.of("ignore-unknown", "backup.dir", "backup.dir", "tape://7");
    try (var context = PlainContext.start(dir.resolve("data"), "kvorum.", own)) {
      assertThat(context.getBean(KvNode.class).backupAge()).isEmpty();
    }
  }

  @Test
  void listingAKnownNameNeverTurnsBackupsOff() {
    Path folder = dir.resolve("backups");
    var listed = Map.of("ignore-unknown", "backup.folder", "backup.folder", folder.toString());
    try (var context = PlainContext.start(dir.resolve("data"), "kvorum.", listed)) {
      assertThat(context.getBean(KvNode.class).backupAge()).isPresent();
    }
    var invalid = Map.of("ignore-unknown", "backup.folder", "backup.folder", "tape://7");
    assertThatThrownBy(() -> PlainContext.start(dir.resolve("data"), "kvorum.", invalid).close())
        .rootCause()
        .hasMessageContaining("kvorum.backup.folder");
  }

  @Test
  void aLostDirectoryIsRestoredInsteadOfFoundedAgain() {
    Path folder = dir.resolve("backups");
    try (KvNode node = KvNode.open(dir.resolve("lost"))) {
      node.kv().put(KEY, KEY);
      var _ = node.backup(folder);
    }
    assertThatThrownBy(() -> start(Map.of("folder", folder.toString())).close())
        .rootCause()
        .isInstanceOf(UnavailableException.class)
        .hasMessageContainingAll(folder.toString(), "kv restore", "move the backups away");
    assertThatThrownBy(() ->
            PlainContext.start(dir.resolve("data"), "kvorum.", Map.of("founding", "false")).close())
        .rootCause()
        .hasMessageContaining("founded only on request");
    assertThat(dir.resolve("data")).doesNotExist();

    var _ = KvNode.builder().dataDir(dir.resolve("data")).restore(folder);
    try (var context =
        PlainContext.start(
            dir.resolve("data"),
            "kvorum.",
            Map.of("founding", "false", "backup.folder", folder.toString()))) {
      assertThat(context.getBean(KvNode.class).kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void aServiceRunsWhileItsBucketRefusesIt() throws IOException {
    CompletableFuture<String> request = new CompletableFuture<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          request.complete(
              exchange.getRequestURI()
                  + " "
                  + exchange.getRequestHeaders().getFirst("Authorization"));
          exchange.sendResponseHeaders(403, -1);
          exchange.close();
        });
    server.start();
    assertThatThrownBy(() -> start(bucket(server.getAddress().getPort())))
        .hasMessageContaining("may hold the backups of an earlier cluster");
    start(Map.of()).close(); // only an empty node must know the bucket's content
    try (var context = start(bucket(server.getAddress().getPort()))) {
      assertThat(request.join())
          .matches("/backups[?]\\S*prefix=orders%2F.*")
          .contains("=ACCESS/", "/eu-west-1/");
      KvNode node = context.getBean(KvNode.class);
      assertThat(node.kv().put(KEY, KEY)).isNotNull();
      assertThat(node.backupAge()).isPresent();
    } finally {
      server.stop(0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "every, 10s, at least a minute",
    "prune.keep, 0, 1 or more",
    "prune.older-than, -1d, negative",
    "folder, '', needs kvorum.backup.folder",
    "folder, backups, needs kvorum.backup.folder=s3://",
    "folder, s3://ACCESS:SECRET@backups, without keys",
    "s3.secret-key, SECRET$(REST), placeholder",
    "s3.ca, missing.pem, does not exist",
    "s3.encryption-key, two words, KMS key",
    "s3.commit-interval, 2m, 1 second to 1 minute",
    "s3.secret-key, SECRET KEY, one word"
  })
  void aBadValueIsRefusedBeforeTheStart(String name, String value, String reason)
      throws IOException {
    try (ServerSocket own = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Map<String, String> backup = new HashMap<>(bucket(own.getLocalPort()));
      backup.put(name, value);
      assertThatThrownBy(() -> start(backup).close())
          .rootCause()
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContainingAll("kvorum.backup", reason)
          .hasMessageNotContaining("SECRET");
      assertThat(dir.resolve("data")).doesNotExist();
    }
  }
}
