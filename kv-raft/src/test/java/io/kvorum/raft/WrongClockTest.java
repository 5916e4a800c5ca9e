// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.Mutation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The time of the log beside a host's clock that is wrong. */
@Timeout(120)
@Tag("slow")
class WrongClockTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir Path dir;
  private final List<KvNode> nodes = new ArrayList<>();

  @AfterEach
  void close() {
    nodes.forEach(KvNode::close);
  }

  @Test
  void aLeaderWhoseClockIsWrongDoesNotMoveTheTimeOfTheLog() throws IOException {
    AtomicLong off = new AtomicLong(HOUR);
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      ports.add(ReservedPort.next());
    }
    String group =
        String.format(
            Locale.ROOT,
            "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d",
            ports.toArray(new Object[0]));
    for (int i = 1; i <= 3; i++) {
      NodeBuilder builder = new NodeBuilder();
      if (i == 1) {
        builder.clock(() -> System.currentTimeMillis() + off.get());
      }
      nodes.add(
          builder
              .dataDir(dir.resolve("n" + i))
              .peer("n" + i)
              .group(group)
              .requestTimeout(PATIENCE)
              .start());
    }
    KvNode wrong = nodes.get(0);
    var _ = wrong.kv().put(KEY, KEY);
    wrong.transferLeadership("n1", PATIENCE);
    isNow(wrong.kv().put(KEY, KEY));
    off.set(-HOUR);
    isNow(wrong.kv().put(KEY, KEY));
  }

  @Test
  void aLeapOfTheOnlyClockIsNotFollowedAtOnce() {
    AtomicLong off = new AtomicLong();
    KvNode node =
        new NodeBuilder().clock(() -> System.currentTimeMillis() + off.get()).dataDir(dir).start();
    nodes.add(node);
    isNow(node.kv().put(KEY, KEY));
    off.set(HOUR);
    isNow(node.kv().put(KEY, KEY));
    off.set(0);
    isNow(node.kv().put(KEY, KEY));
  }

  /** As on a host whose clock is set only after the first start. */
  @Test
  void valuesExpireThoughTheLogIsAheadOfTheClock() {
    KvNode node =
        new NodeBuilder().clock(() -> System.currentTimeMillis() + HOUR).dataDir(dir).start();
    long ahead;
    try (node) {
      ahead = node.kv().put(KEY, KEY).timestamp();
    }
    KvNode again = KvNode.open(dir);
    nodes.add(again);
    long now = again.kv().put(KEY, KEY).timestamp();
    assertThat(now).isGreaterThan(ahead);
    long soon = now + (2_000L << 16);
    var _ = again.kv().write(List.of(Mutation.put(KEY, KEY, soon)));
    Awaitility.await().atMost(PATIENCE).until(() -> again.kv().get(KEY) == null);
  }

  private static void isNow(Commit commit) {
    long minute = 60_000;
    long now = System.currentTimeMillis();
    assertThat(commit.timestamp() >>> 16).isBetween(now - minute, now + minute);
  }
}
