// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node and the process and threads that it is a guest of. */
@Timeout(60)
class HostProcessTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path dir;

  @AfterEach
  void clearFlag() {
    var _ = Thread.interrupted();
  }

  /**
   * A process ends when its last thread that is no daemon does. Netty has one that ends by itself
   * after a second without work.
   */
  @Test
  void noThreadOfANodeKeepsTheProcessAlive() {
    Set<Thread> before = keepingAlive();
    try (KvNode node = KvNode.open(dir)) {
      assertThat(node.awaitLeader(Duration.ofSeconds(20))).isEqualTo(node.id());
      var _ = node.kv().put(KEY, KEY);
      var _ = node.kv().putAsync(KEY, KEY).join();
      var _ = node.kv().transact(Transaction::readTimestamp);
      var _ = node.checkpoint(Duration.ofSeconds(20));
      await()
          .pollInSameThread()
          .atMost(20, TimeUnit.SECONDS)
          .untilAsserted(() -> assertThat(keepingAlive()).isSubsetOf(before));
    }
  }

  private static Set<Thread> keepingAlive() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !thread.isDaemon())
        .collect(Collectors.toSet());
  }

  @Test
  void anInterruptedThreadStartsNothing() {
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> KvNode.open(dir))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("the thread that starts it is interrupted");
    assertThat(Thread.interrupted()).isTrue();
    assertThat(dir).isEmptyDirectory();
    KvNode.open(dir).close();
  }

  /** As after shutdownNow() of the executor that runs it. */
  @Test
  void anInterruptedThreadClosesAllAndStaysInterrupted() {
    for (int i = 0; i < 2; i++) {
      KvNode node = KvNode.open(dir); // which needs the directory
      Thread.currentThread().interrupt();
      node.close();
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  void aCallbackMayCloseItsNode() throws Exception {
    KvNode node = KvNode.open(dir);
    CountDownLatch returned = new CountDownLatch(1);
    var _ =
        node.kv()
            .putAsync(KEY, KEY)
            .thenRun(() -> {
              node.close();
              returned.countDown();
            });
    assertThat(returned.await(30, TimeUnit.SECONDS)).isTrue();
    node.close();
    KvNode.open(dir).close();
  }
}
