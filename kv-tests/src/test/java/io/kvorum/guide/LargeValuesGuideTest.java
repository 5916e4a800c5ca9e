// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.TestClock;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The recipes of the section about large values. */
@Timeout(300)
class LargeValuesGuideTest {

  private static final int LENGTH = 2 << 20;

  @TempDir Path folder;

  @Test
  @KvorumTest
  void oneOfRacingFilesStaysWithItsTitle(ReplicatedKv kv, TestClock clock) throws IOException {
    LargeValuesGuide guide = new LargeValuesGuide(kv);
    Race.of(
        3,
        i -> {
          guide.publish("a", String.valueOf(i), content(i));
          return i;
        });
    assertThat(kv.scan(KeyRange.all(), 10))
        .extracting(entry -> Codec.utf8().decode(entry.key()) + ": " + entry.valueLength())
        .containsExactly("files/a: " + LENGTH, "titles/a: 1");
    clock.advance(Duration.ofHours(2));
    assertStored(
        guide,
        Integer.parseInt(kv.map("titles/", Codec.utf8(), Codec.utf8()).getOrDefault("a", "")));
    assertThat(guide.load("absent", OutputStream.nullOutputStream())).isFalse();
  }

  @Test
  @KvorumTest
  void aStreamThatFailsLeavesTheEarlierValue(ReplicatedKv kv) throws IOException {
    LargeValuesGuide guide = new LargeValuesGuide(kv);
    guide.store("a", content(1));
    InputStream failing =
        halfway(
            2,
            () -> {
              throw new IllegalStateException("broken");
            });
    assertThatThrownBy(() -> guide.store("a", failing)).hasMessageContaining("broken");
    assertStored(guide, 1);
    assertThatThrownBy(() -> kv.get(LargeValuesGuide.key("a")))
        .isInstanceOfSatisfying(
            LargeValueException.class, large -> assertThat(large.length()).isEqualTo(LENGTH));
  }

  @Test
  @Tag("slow")
  @Simulated
  void anUploadOutlivesTheLeader() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::settings)) {
      KvNode leader = cluster.awaitLeader();
      LargeValuesGuide guide =
          new LargeValuesGuide(cluster.awaitFollower().kv().withTimeout(Duration.ofMinutes(1)));
      guide.store("a", halfway(1, () -> cluster.stop(leader.id())));
      assertThat(cluster.running()).hasSize(2);
      assertStored(guide, 1);
    }
  }

  private static InputStream content(int seed) {
    return new GeneratedValue(seed, LENGTH).stream();
  }

  /* Runs the action when the first half has been read. */
  private static InputStream halfway(int seed, Runnable action) throws IOException {
    InputStream rest = content(seed);
    AtomicBoolean isDue = new AtomicBoolean(true);
    InputStream first =
        new ByteArrayInputStream(rest.readNBytes(LENGTH / 2)) {
          @Override
          public void close() {
            if (isDue.getAndSet(false)) {
              action.run();
            }
          }
        };
    return new SequenceInputStream(first, rest);
  }

  private static void assertStored(LargeValuesGuide guide, int seed) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    assertThat(guide.load("a", out)).isTrue();
    assertThat(Arrays.mismatch(out.toByteArray(), content(seed).readAllBytes())).isEqualTo(-1);
  }
}
