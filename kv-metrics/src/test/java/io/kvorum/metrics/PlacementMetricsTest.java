// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.AddressInUseException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(600)
class PlacementMetricsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path dir;
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void theLoopTellsWhatItDoes() {
    try (KvNode first =
        KvNode.builder().dataDir(dir.resolve("n1")).replicas(1).requestTimeout(PATIENCE).start()) {
      new KvorumMetrics(first).bindTo(registry);
      first.cluster().createGroup("a", PATIENCE);
      until(() -> gauge("kvorum.placement.paused") == 0);
      assertThat(gauge("kvorum.cluster.nodes.drained")).isZero();
      assertThat(gauge("kvorum.placement.copies")).isZero();
      assertThat(steps("add")).isZero();

      // A timeout can also end the call before the drain is stored, or while it is.
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThatThrownBy(() -> first.cluster().drain("n1", Duration.ofSeconds(1)))
                  .isInstanceOf(UnavailableException.class)
                  .hasMessageContaining("n1 still votes"));
      until(() -> gauge("kvorum.cluster.nodes.drained") == 1);
      until(() ->
          first.cluster().status().activity().contains("no node can take a replica of group a"));
      first.cluster().pause();
      until(() -> gauge("kvorum.placement.paused") == 1);
      first.cluster().resume();

      String address = first.members().values().iterator().next().address();
      try (KvNode second =
          await()
              .atMost(PATIENCE)
              .ignoreException(AddressInUseException.class)
              .until(() -> join(address), node -> true)) {
        until(() -> steps("add") > 0);
      }
    }
  }

  /* Another process may take the port first. */
  private KvNode join(String seed) throws IOException {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = socket.getLocalPort();
    }
    return KvNode.builder()
        .dataDir(dir.resolve("n2"))
        .peer("n2", "127.0.0.1:" + port)
        .seeds(seed)
        .replicas(1)
        .start();
  }

  private double gauge(String name) {
    return registry.get(name).gauge().value();
  }

  private double steps(String kind) {
    return registry.get("kvorum.placement.steps").tag("kind", kind).functionCounter().count();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(PATIENCE).until(condition);
  }
}
