// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the commands read in the directory of a replica that was not closed. */
@Timeout(120)
@Tag("slow")
final class CrashedReplicaTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void writes_that_only_the_log_has_are_not_missed_in_silence() throws IOException {
    Path crashed = folder.resolve("crashed");
    try (KvNode node = start(folder.resolve("n1"))) {
      var _ = node.kv().put(KEY, KEY);
      await("a copy during which no file goes")
          .ignoreExceptionsMatching(
              e -> e instanceof IOException || e instanceof UncheckedIOException)
          .untilAsserted(() -> copy(folder.resolve("n1"), crashed));
    }
    Run missing = get(crashed);
    assertThat(missing.err())
        .contains("start the replica once, then read again")
        .doesNotContain("there is no key k");
    assertThat(missing.code()).isEqualTo(2);
    assertThat(get(crashed.resolve("store")).err()).contains("there is no key k");

    start(crashed).close();
    assertThat(get(crashed)).isEqualTo(new Run(0, "k" + System.lineSeparator(), ""));
  }

  private static KvNode start(Path dir) {
    KvNode node = KvNode.builder().dataDir(dir).fsmSyncMode(SyncMode.NOWAL).start();
    node.awaitLeader(Duration.ofSeconds(30));
    return node;
  }

  private static Run get(Path dir) {
    return Run.of("get", "--dir", dir.toString(), "k");
  }

  /* As a killed process leaves it. */
  private static void copy(Path from, Path to) throws IOException {
    DurableFiles.deleteTree(to);
    List<Path> all;
    try (Stream<Path> paths = Files.walk(from)) {
      all = paths.toList();
    }
    for (Path path : all) {
      Files.copy(path, to.resolve(from.relativize(path)));
    }
  }
}
