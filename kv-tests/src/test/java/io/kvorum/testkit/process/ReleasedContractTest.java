// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.contract.KvPromise;
import io.kvorum.testkit.contract.ReplicatedKvContract;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The contract tests that earlier releases have published, as they were compiled, on this version.
 */
@Tag("slow")
@Timeout(600)
final class ReleasedContractTest {

  private static final String CONTRACT = ReplicatedKvContract.class.getName();

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"})
  void everyPromiseIsKept(String version) throws Exception {
    Path jar = Release.of(version).jars().resolve("kv-testkit-" + version + "-SNAPSHOT.jar");
    try (URLClassLoader released = new ReleasedPromises(jar);
        LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient)) {
      List<?> promises = (List<?>) released.loadClass(CONTRACT).getMethod("promises").invoke(null);
      assertThat(promises).isNotEmpty();
      KvNode leader = cluster.awaitLeader();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> leader.featureLevel() == FeatureLevel.NEWEST);
      List<ReplicatedKv> replicas = cluster.running().stream().map(KvNode::kv).toList();
      SoftAssertions all = new SoftAssertions();
      for (Object each : promises) {
        KvPromise promise = (KvPromise) each;
        assertThat(promise.check().getClass().getClassLoader()).isSameAs(released);
        all.assertThatCode(() -> promise.check(replicas, promise.words() + "/"))
            .as(promise.words())
            .doesNotThrowAnyException();
      }
      all.assertAll();
    }
  }

  /** Takes the promises from the jar, and all other classes from this version. */
  private static final class ReleasedPromises extends URLClassLoader {

    ReleasedPromises(Path jar) throws IOException {
      super(new URL[] {jar.toUri().toURL()}, KvPromise.class.getClassLoader());
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!name.startsWith(KvPromise.class.getPackageName())
          || name.startsWith(KvPromise.class.getName())) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }
}
