// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.RecordedCommit.Change;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;

final class RecentWritesTest {

  private static final long NOW = LogTime.ofMillis(1_000_000_000_000L);
  private static final Offset<Double> ABOUT = Offset.offset(1e-6);

  private final List<RecordedCommit> commits = new ArrayList<>();
  private final RecentWrites writes = new RecentWrites();

  private void write(int secondsAgo, int key, int times) {
    List<Change> changes = Collections.nCopies(times, new Change.Put(bytes(key), 0));
    commits.add(new RecordedCommit(LogTime.before(NOW, secondsAgo * 1_000L), changes));
  }

  /* Pages of one commit. */
  private RecordedCommit.Page above(long ts) {
    List<RecordedCommit> left = commits.stream().filter(one -> one.commitTs() > ts).toList();
    return new RecordedCommit.Page(left.stream().limit(1).toList(), 0, left.size() <= 1);
  }

  private static byte[] bytes(int key) {
    return new byte[] {(byte) key};
  }

  private double of(int key) {
    return writes.in(KeyRange.of(bytes(key), bytes(key + 1)));
  }

  @Test
  void whatWasWrittenInTheLastTenMinutesCounts() {
    write(700, 1, 100);
    write(500, 2, 600);
    write(1, 3, 1_200);
    writes.add(this::above, 0, NOW);
    assertThat(of(1)).isZero();
    assertThat(of(2)).isCloseTo(1, ABOUT);
    assertThat(of(3)).isCloseTo(2, ABOUT);
    assertThat(writes.in(KeyRange.all())).isCloseTo(3, ABOUT);
  }

  @Test
  void ofVeryManyTheLatestCount() {
    write(100, 1, RecentWrites.MAX_WRITES);
    write(50, 2, RecentWrites.MAX_WRITES);
    writes.add(this::above, 0, NOW);
    assertThat(of(1)).isZero();
    assertThat(of(2)).isCloseTo(RecentWrites.MAX_WRITES / 100.0, ABOUT);
  }

  @Test
  void ofLongKeysFewerCount() {
    write(100, 1, 1);
    Change put = new Change.Put(new byte[1 << 16], 0);
    commits.add(
        new RecordedCommit(NOW - 1, Collections.nCopies(RecentWrites.MAX_KEY_BYTES >> 16, put)));

    writes.add(this::above, 0, NOW);

    assertThat(of(1)).isZero();
    assertThat(of(0)).isPositive();
  }

  @Test
  void aKeyThatHasMovedCountsOnce() {
    write(300, 1, 600);
    writes.add(this::above, 0, NOW);
    commits.clear();
    write(1, 1, 600);
    writes.add(this::above, 0, NOW);
    assertThat(of(1)).isCloseTo(2, ABOUT);
  }

  @Test
  void whatComesMeanwhileDoesNotKeepItBusy() {
    write(0, 1, 1);
    writes.add(ts -> new RecordedCommit.Page(above(0).commits(), 0, false), 0, NOW);
    assertThat(of(1)).isPositive();
  }
}
