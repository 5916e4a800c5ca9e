// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.Durability;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The dead ranges that a store learns from its cursors. */
@Timeout(60)
@SuppressWarnings("NullAway.Init")
class ScannedDeadRangesTest {

  private LiveEngine live;
  private int ts;

  @BeforeEach
  void open(@TempDir Path dir) {
    Generations generations =
        Generations.open(
            dir,
            StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC),
            null,
            CacheLimits.USUAL,
            Durability.of(SyncMode.NOSYNC));
    live = new LiveEngine(dir, generations, generations.openCurrent(), TombstoneWriter.Pace.USUAL);
  }

  @AfterEach
  void close() {
    live.close();
  }

  /** Each range costs a scan an iterator, and the ranges of all queues share one limit. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void scansOfAQueueLeaveFewRanges(boolean reverse) {
    int jobs = 20 * DeadRanges.MIN_KEYS;
    fillAndDrain("q", jobs, reverse);

    List<DeadRanges.Range> ofKeys =
        IntStream.range(0, jobs)
            .mapToObj(i -> around(key("q", i)))
            .filter(Objects::nonNull)
            .toList();
    assertThat(ofKeys.stream().distinct()).hasSizeLessThanOrEqualTo(4);
    assertThat(jobs - ofKeys.size()).isLessThanOrEqualTo(DeadRanges.MIN_KEYS);
  }

  @Test
  void theFragmentsOfARefilledRangeGiveWayToANewRange() {
    fillAndDrain("q", 1_000, false);
    write("q", 0, 400, true);
    write("z", 0, 100, false);
    scanAndLearn("z", false);

    assertThat(around(key("z", 50))).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theGapBesideALiveKeyStaysFreeForAppends(boolean reverse) {
    String neighbour = reverse ? "a" : "c";
    write(neighbour, 1, 2, true);
    write("b", 0, 100, false);
    scanAndLearn("", reverse);

    assertThat(around(key("b", 50))).isNotNull();
    assertThat(around(key(neighbour, reverse ? 2 : 0))).isNull();
  }

  @Test
  void theEndOfAClearedPrefixStaysFreeAfterAMerge() {
    DeadRanges dead = new DeadRanges(DeadRanges.MAX_RANGES);
    dead.cleared(bytes("b"), List.of(), 1);
    dead.cleared(bytes("a"), List.of(), 2);
    dead.endsAt(key("a", 10), bytes("b"));

    assertThat(dead.known().at(key("a", 9), 2)).isNotNull();
    assertThat(dead.known().at(key("a", 10), 2)).isNull();
    assertThat(dead.known().at(key("b", 0), 2)).isNotNull();
  }

  private void fillAndDrain(String prefix, int keys, boolean reverse) {
    write(prefix, 0, keys, true);
    for (int taken = 0; taken < keys; taken++) {
      int head = reverse ? keys - 1 - taken : taken;
      assertThat(first(prefix, reverse)).isEqualTo(key(prefix, head));
      write(prefix, head, head + 1, false);
    }
  }

  private void scanAndLearn(String prefix, boolean reverse) {
    first(prefix, reverse);
    write("~", 0, 1, true);
  }

  /* One key at a time, because a write learns a run of its own deletes. */
  private void write(String prefix, int from, int to, boolean isPut) {
    for (int i = from; i < to; i++) {
      ts++;
      PendingBatch batch = live.get().begin();
      batch.write(
          key(prefix, i),
          isPut ? VersionBytes.put(ts, new byte[1], 0) : VersionBytes.tombstone(ts));
      live.get().commitRaft(batch, new LogPosition(1, ts));
    }
  }

  private byte @Nullable [] first(String prefix, boolean reverse) {
    KeyRange range = KeyRange.prefix(bytes(prefix));
    try (RocksCursor cursor =
        new RocksCursor(live.users(), live.get().view(), range, ts, reverse)) {
      return cursor.next() ? cursor.key() : null;
    }
  }

  private DeadRanges.@Nullable Range around(byte[] key) {
    try (View view = live.get().view()) {
      return view.deadAround(key, ts);
    }
  }

  private static byte[] key(String prefix, int i) {
    return bytes(prefix + (10_000 + i));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
