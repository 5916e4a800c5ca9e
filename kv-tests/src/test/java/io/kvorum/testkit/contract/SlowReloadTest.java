// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KvMap;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
  @CsvSource({"BEFORE_THE_ENTRIES, true", "AFTER_THE_ENTRIES, true", "BEFORE_THE_FEED, false"})
  void theFailureNamesTheCure(Slow slow, boolean blamesReload) {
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
      FeedHandler<String, String> handler =
          new FeedHandler<>() {
            @Override
            public long position() {
              return slow == Slow.BEFORE_THE_FEED ? old : 0;
            }

            @Override
            public void reload(Stream<MapChange<String, String>> entries, long position) {
              if (slow != Slow.AFTER_THE_ENTRIES) {
                outlastRetention.run();
              }
              entries.forEach(entry -> {});
              outlastRetention.run();
            }

            @Override
            public void apply(List<MapChange<String, String>> changes, long position) {}
          };
      try (BackgroundTask feed = map.feed(handler)) {
        await().atMost(Duration.ofMinutes(5)).until(() -> feed.failure().isPresent());
        Throwable failure = feed.failure().orElseThrow();
        assertThat(failure).isInstanceOf(ReadTimestampCompactedException.class);
        assertThat(failure.toString().contains("raise the nodes' setting retention"))
            .as("%s", failure)
            .isEqualTo(blamesReload);
      }
    }
  }
}
