// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.guide.EventLogGuide.Event;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class EventLogGuideTest {

  private static final int WRITERS = 8;
  private static final int EACH = 20;
  private static final int EVENTS = WRITERS * EACH;

  @Test
  @KvorumTest
  void oneOfSeveralAppendsAtAVersionWinsAndTheOthersLeaveNoGap(ReplicatedKv kv) {
    EventLogGuide log = new EventLogGuide(kv);
    assertThat(Race.of(6, i -> log.append("cart", 0, "first"))).containsOnlyOnce(true);
    assertThat(log.append("cart", 1, "second")).isTrue();

    assertThat(log.events().entries().stream().map(Map.Entry::getKey)).containsExactly(1L, 2L);
    assertThat(log.readOn("mail", (tx, event) -> {})).isEqualTo(2);
    assertThat(log.readOn("mail", (tx, event) -> {})).isZero();
  }

  @Test
  @Tag("slow")
  void aReaderMissesAndRepeatsNothingWhenTheLeaderIsKilled(@TempDir Path folder) {
    Hosts hosts = Hosts.loopback(3);
    String seeds = String.join(",", hosts.addresses().values());
    try (ProcessCluster cluster =
            ProcessCluster.start(folder, hosts, Duration.ofSeconds(1), Duration.ofSeconds(2));
        KvorumClient client = KvorumClient.builder().seeds(seeds).start()) {
      cluster.awaitEveryLog();
      ReplicatedKv kv = client.kv().withTimeout(Duration.ofMinutes(1));
      EventLogGuide log = new EventLogGuide(kv);
      AtomicInteger appended = new AtomicInteger();
      List<Boolean> _ =
          Race.of(
              WRITERS + 2,
              i -> {
                if (i >= WRITERS) { // two instances of one reader
                  while (countOfSeen(kv).get() < EVENTS) {
                    log.readOn("copy", (tx, event) -> see(kv, tx, event));
                  }
                  return true;
                }
                for (int version = 0; version < EACH; version++) {
                  assertThat(log.append("stream" + i, version, "data")).isTrue();
                  if (appended.incrementAndGet() == EVENTS / 3) {
                    cluster.kill(cluster.awaitLeader());
                  }
                }
                return true;
              });

      assertThat(log.events().entries().stream().map(Map.Entry::getKey))
          .containsExactlyElementsOf(LongStream.rangeClosed(1, EVENTS).boxed().toList());
      List<Event> seen = seen(kv).entries().stream().map(Map.Entry::getValue).toList();
      assertThat(seen)
          .isEqualTo(log.events().entries().stream().map(Map.Entry::getValue).toList())
          .doesNotHaveDuplicates()
          .filteredOn(event -> event.stream().equals("stream0"))
          .extracting(Event::version)
          .containsExactlyElementsOf(LongStream.rangeClosed(1, EACH).boxed().toList());
    }
  }

  /* Notes the events in the order in which the reader has got them. */
  private static void see(ReplicatedKv kv, Transaction tx, Event event) {
    seen(kv).in(tx).put(countOfSeen(kv).get(tx), event);
    countOfSeen(kv).add(tx, 1);
  }

  private static KvMap<Long, Event> seen(ReplicatedKv kv) {
    return kv.map("seen/", Codec.int64(), Codec.ofRecord(Event.class));
  }

  private static Counter countOfSeen(ReplicatedKv kv) {
    return kv.counter("seen");
  }
}
