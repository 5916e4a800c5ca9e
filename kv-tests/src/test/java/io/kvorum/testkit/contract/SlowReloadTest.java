// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KvMap;
import io.kvorum.api.MapChange;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A feed blames its reload for a gap only if the reload has caused it. */
@Tag("slow")
@Simulated
class SlowReloadTest {

  enum Slow {
    BEFORE_THE_ENTRIES,
    AFTER_THE_ENTRIES,
    BEFORE_THE_FEED
  }

  @ParameterizedTest
  @EnumSource
  void oneReloadIsEnough(Slow slow) {
    try (ThrowawayGroup group =
        ThrowawayGroup.start(1, node -> node.retention(Duration.ofSeconds(1)))) {
      KvMap<String, String> map = group.node().kv().map("m/", Codec.utf8(), Codec.utf8());
      map.put("a", "1");
      long old = group.node().kv().readTimestamp();
      Runnable outlastRetention =
          () ->
              await()
                  .atMost(Duration.ofMinutes(5))
                  .pollInterval(Duration.ofMillis(500))
                  .during(Duration.ofSeconds(10))
                  .until(() -> map.merge("a", "1", String::concat) != null);
      if (slow == Slow.BEFORE_THE_FEED) {
        outlastRetention.run();
      }
      AtomicInteger reloads = new AtomicInteger();
      AtomicLong reached = new AtomicLong(slow == Slow.BEFORE_THE_FEED ? old : 0);
      FeedHandler<String, String> handler =
          new FeedHandler<>() {
            @Override
            public long position() {
              return reached.get();
            }

            @Override
            public void reload(Stream<MapChange<String, String>> entries, long position) {
              reloads.incrementAndGet();
              if (slow != Slow.AFTER_THE_ENTRIES) {
                outlastRetention.run();
              }
              entries.forEach(entry -> {});
              outlastRetention.run();
              reached.set(position);
            }

            @Override
            public void apply(List<MapChange<String, String>> changes, long position) {
              reached.set(position);
            }
          };
      try (BackgroundTask feed = map.feed(handler)) {
        await().atMost(Duration.ofMinutes(2)).until(() -> reloads.get() > 0 && reached.get() > old);
        long last = map.put("b", "1").timestamp();
        await().atMost(Duration.ofMinutes(2)).until(() -> reached.get() >= last);
        assertThat(reloads).hasValue(1);
        assertThat(feed.failure()).isEmpty();
        await().until(() -> group.node().statistics().oldestSnapshot().isEmpty());
      }
    }
  }
}
