// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.records.WorkQueue;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The dashboard asks for metrics that exist, by the names that Prometheus has for them. */
@Timeout(60)
class DashboardTest {

  private static final Pattern METRIC = Pattern.compile("\\bkvorum_[a-z_]+");

  /* Only with TLS. */
  private static final String CERTIFICATE = "kvorum_certificate_remaining_seconds";

  record Mail(String to) {}

  @TempDir Path dir;

  @Test
  void everyMetricOfTheDashboardExistsAndEachOneIsShown() throws Exception {
    Set<String> asked = new TreeSet<>();
    for (String expression : expressions()) {
      METRIC.matcher(expression).results().forEach(found -> asked.add(found.group()));
    }
    assertThat(asked).contains(CERTIFICATE);
    asked.remove(CERTIFICATE);
    Set<String> there = metrics();
    assertThat(there).containsAll(asked);
    String alerts = Files.readString(Path.of("../samples/kubernetes/alerts.yml"));
    assertThat(METRIC.matcher(alerts.replace(CERTIFICATE, "")).results())
        .allSatisfy(found -> assertThat(there).contains(found.group()));
    assertThat(there)
        .allSatisfy(metric -> {
          String family = metric.replaceAll("_(bucket|count|sum|max)$", "");
          assertThat(asked).anyMatch(shown -> shown.startsWith(family));
        });
  }

  @Test
  void clustersInDifferentNamespacesAreNeverMerged() throws Exception {
    assertThat(expressions())
        .allSatisfy(expression ->
            assertThat(expression)
                .contains("namespace=~\"$namespace\"")
                .doesNotContainPattern("\\b(by|on|sum|max) ?\\((?!namespace)"));
  }

  private static List<String> expressions() throws Exception {
    try (InputStream in = KvorumMetrics.class.getResourceAsStream("grafana.json")) {
      JsonNode dashboard = new ObjectMapper().readTree(in);
      List<String> found = dashboard.get("panels").findValuesAsString("expr");
      assertThat(found).isNotEmpty();
      return found;
    }
  }

  /** The names of all samples that a running replica has given to Prometheus. */
  private Set<String> metrics() {
    byte[] key = "key".getBytes(UTF_8);
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try (KvNode node = KvNode.open(dir.resolve("n1"))) {
      node.awaitLeader(Duration.ofSeconds(30));
      new KvorumMetrics(node).bindTo(registry);
      new RecordsMetrics(node.kv()).bindTo(registry);
      new QueueMetrics(WorkQueue.builder("mails", Mail.class).open(node.kv())).bindTo(registry);
      node.kv().put(key, key);
      node.kv().get(key);
      await().until(() -> registry.scrape().contains("kvorum_writes_seconds_bucket"));
      Set<String> names = new TreeSet<>();
      registry
          .scrape()
          .lines()
          .filter(line -> !line.startsWith("#"))
          .forEach(line -> names.add(line.replaceAll("[{ ].*", "")));
      return names;
    }
  }
}
