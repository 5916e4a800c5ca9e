// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import io.kvorum.api.Codec;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import junit.framework.TestCase;
import junit.framework.TestSuite;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** {@code KvMap.asMap} passes Guava's suite for a ConcurrentMap, whose cases are of JUnit 3. */
@Tag("slow")
@Simulated
class ConcurrentMapSuiteTest {

  @TempDir static Path folder;

  private static LocalCluster cluster;

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @TestFactory
  Stream<DynamicNode> suite() {
    TestSuite suite =
        ConcurrentMapTestSuiteBuilder.using(
                new Maps(cluster.awaitKv().withTimeout(Duration.ofMinutes(1))))
            .named("asMap")
            .withFeatures(
                MapFeature.GENERAL_PURPOSE,
                CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                CollectionFeature.KNOWN_ORDER,
                CollectionSize.ANY)
            .createTestSuite();
    assertThat(suite.countTestCases()).isGreaterThan(900);
    return cases(suite);
  }

  @SuppressWarnings("JdkObsolete")
  private static Stream<DynamicNode> cases(TestSuite suite) {
    return Collections.list(suite.tests()).stream()
        .map(test ->
            test instanceof TestSuite inner
                ? DynamicContainer.dynamicContainer(inner.getName(), cases(inner))
                : DynamicTest.dynamicTest(test.toString(), ((TestCase) test)::runBare));
  }

  /** Each map has a prefix of its own. */
  private static final class Maps extends TestStringMapGenerator {
    private final ReplicatedKv kv;
    private int made;

    Maps(ReplicatedKv kv) {
      this.kv = kv;
    }

    @Override
    protected Map<String, String> create(Map.Entry<String, String>[] entries) {
      Map<String, String> content = new HashMap<>();
      for (Map.Entry<String, String> entry : entries) {
        content.put(entry.getKey(), entry.getValue());
      }
      Map<String, String> map = kv.map(made++ + "/", Codec.utf8(), Codec.utf8()).asMap();
      map.putAll(content);
      return map;
    }

    @Override
    public Iterable<Map.Entry<String, String>> order(List<Map.Entry<String, String>> entries) {
      return entries.stream().sorted(Map.Entry.comparingByKey()).toList();
    }
  }
}
