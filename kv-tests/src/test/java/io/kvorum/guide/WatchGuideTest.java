// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page about watches shows, done. */
class WatchGuideTest {

  private static final KeyRange USERS = KeyRange.prefix(bytes("user/"));

  @TempDir Path folder;

  /** Remembers what it was told. */
  private static final class Log implements WatchGuide.Index {

    private final List<String> lines = new ArrayList<>();
    private long timestamp;

    @Override
    public synchronized long timestamp() {
      return timestamp;
    }

    @Override
    public synchronized void load(MvccCursor state, long at) {
      lines.clear();
      while (state.next()) {
        lines.add("has " + text(state.key()));
      }
      timestamp = at;
    }

    @Override
    public synchronized void apply(CommitEvent event) {
      for (Change change : event.changes()) {
        lines.add(
            change instanceof Change.Put put
                ? "put " + text(put.key())
                : change.getClass().getSimpleName());
      }
      timestamp = event.commitTs();
    }

    synchronized List<String> lines() {
      return List.copyOf(lines);
    }
  }

  @Test
  void anIndexFollowsTheStore() {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      ReplicatedKv kv = cluster.awaitKv();
      put(kv, "user/1");
      put(kv, "other");
      Log log = new Log();
      WatchGuide.Feed feed = new WatchGuide.Feed(kv, USERS, log);
      feed.follow();
      put(kv, "user/2");
      awaitLines(log, "has user/1", "put user/2");

      feed.stop(); // at the next event
      put(kv, "user/3");
      put(kv, "user/4");
      WatchGuide.Feed next = new WatchGuide.Feed(kv, USERS, log);
      next.follow();
      awaitLines(log, "has user/1", "put user/2", "put user/3", "put user/4");

      next.stop();
      WatchGuide.Feed late = new WatchGuide.Feed(kv, USERS, log);
      late.onError(new ReadTimestampCompactedException(1, 2));
      awaitLines(log, "has user/1", "has user/2", "has user/3", "has user/4");
      late.stop();
    }
  }

  private static void awaitLines(Log log, String... expected) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> assertThat(log.lines()).containsExactly(expected));
  }

  private static void put(ReplicatedKv kv, String key) {
    var unused = kv.put(bytes(key), bytes("v"));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}
