// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static io.kvorum.raft.internal.ratis.PlainRatis.entries;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.ratis.RatisInternals.CachedSegment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a real log of three files, of which Ratis has handed nothing over: 0 to 2, 3 to 5, 6 to 9. */
@SuppressWarnings("NullAway.Init")
final class LogCacheTest {

  @TempDir Path dir;
  private PlainRatis ratis;
  private LogCache cache;
  private long stored = 9;

  @BeforeEach
  void start() throws Exception {
    ratis =
        PlainRatis.start(
            PlainRatis.settings(dir), new Parameters(), new BaseStateMachine(), "n1", "n2");
    ratis.append(entries(1, 0, 2)).get();
    ratis.append(entries(2, 3, 5)).get();
    ratis.append(entries(3, 6, 9)).get();
    cache = new LogCache(ratis.division(), () -> stored);
  }

  @AfterEach
  void stop() throws IOException {
    ratis.close();
  }

  @Test
  void onlyStoredSegmentsLeaveAndThoseToBeReplayedOnlyAFullCache() {
    cache.evict(false);
    assertThat(cached()).containsExactly(2L, 5L);

    stored = 4;
    cache.evict(true);
    assertThat(cached()).containsExactly(5L);
    assertThat(cache.bytes()).isPositive();
  }

  @Test
  void aSegmentStaysUntilItsFileHasItsName() throws IOException {
    Files.move(ratis.dir().resolve("current/log_3-5"), dir.resolve("not yet"));
    cache.evict(true);
    assertThat(cached()).containsExactly(5L);
  }

  @Test
  void anEvictedSegmentIsReadAgainAndStaysForOnePoll() throws IOException {
    cache.evict(true);
    assertThat(cache.bytes()).isZero();

    assertThat(ratis.log().get(4)).isEqualTo(entries(2, 4, 4).get(0));
    cache.evict(true);
    assertThat(cached()).containsExactly(5L);
    cache.evict(true);
    assertThat(cached()).isEmpty();
    assertThat(RatisInternals.MISSED).isEmpty();
  }

  private List<Long> cached() {
    return RatisInternals.cachedSegments(ratis.log()).stream().map(CachedSegment::last).toList();
  }
}
