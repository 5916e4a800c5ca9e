// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static io.kvorum.fsm.interpret.Span.Kind.COPYING;
import static io.kvorum.fsm.interpret.Span.Kind.LEASED;
import static io.kvorum.fsm.interpret.Span.Kind.SKIPPED;
import static io.kvorum.fsm.interpret.Span.Kind.UNSEEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.interpret.Span;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimelineTest {

  @TempDir Path directory;

  @Test
  void onlyTimestampsBeforeTheStartCountAsSkipped() throws IOException {
    new Timeline(directory, 25)
        .add(
            List.of(
                new Span(SKIPPED, 10, 14), new Span(SKIPPED, 21, 40), new Span(SKIPPED, 50, 60)),
            0);

    assertThat(LongStream.range(0, 70).filter(new Timeline(directory, 100)::wasSkipped))
        .containsExactly(11L, 12L, 22L, 23L);
  }

  @Test
  void aReplayedChangeOfLeaderIsNoStop() throws IOException {
    Span whileRunning = new Span(SKIPPED, 10, 20);
    new Timeline(directory, 5).add(List.of(whileRunning), 0);
    Timeline restarted = new Timeline(directory, 34);
    restarted.add(List.of(whileRunning, new Span(SKIPPED, 30, 40)), 0);

    assertThat(LongStream.range(0, 50).filter(restarted::wasSkipped)).containsExactly(31L, 32L);
  }

  @Test
  void aCopyThatACrashHasLeftUnnotedEndsAtTheNextStart() throws IOException {
    new Timeline(directory, 0).add(List.of(new Span(COPYING, 0, 1)), 0);
    Timeline restarted = new Timeline(directory, 0);
    restarted.completeCopy(20, 0);
    assertThat(LongStream.of(19, 20).filter(restarted::hasSeenAllAfter)).containsExactly(20L);

    Timeline later = new Timeline(directory, 0);
    later.add(List.of(new Span(COPYING, 30, 31), new Span(UNSEEN, 30, 40)), 0);
    later.completeCopy(50, 0);

    assertThat(later.hasSeenAllAfter(40)).isTrue();
    assertThat(later.hasSeenAllAfter(39)).isFalse();
  }

  @Test
  void aCutRecordCostsNoOtherOne() throws IOException {
    Timeline first = new Timeline(directory, 0);
    first.add(List.of(new Span(LEASED, 1, 5)), 0);
    first.add(List.of(new Span(LEASED, 2, 6)), 0);
    Files.write(directory.resolve("TIMELINE"), new byte[] {2, 0}, StandardOpenOption.APPEND);
    new Timeline(directory, 0).add(List.of(new Span(LEASED, 4, 7)), 0);

    assertThat(LongStream.range(0, 9).filter(new Timeline(directory, 0)::wasLeased))
        .containsExactly(1L, 2L, 4L);
  }

  @Test
  void spansGoWithTheWatermarkAndBeyondTheLimit() throws IOException {
    Timeline timeline = new Timeline(directory, 0);
    timeline.add(List.of(new Span(LEASED, 1, 5), new Span(LEASED, 2, 6)), 5);
    assertThat(LongStream.of(1, 2).filter(timeline::wasLeased)).containsExactly(2L);

    timeline.add(
        LongStream.range(10, 10 + Timeline.MAX_SPANS)
            .mapToObj(ts -> new Span(LEASED, ts, ts + 1))
            .toList(),
        5);
    assertThat(LongStream.of(2, 10).filter(timeline::wasLeased)).containsExactly(10L);
  }

  @Test
  void aLeapOutlastsTheWatermarkAndTheLeases() throws IOException {
    new Timeline(directory, 100).add(List.of(new Span(SKIPPED, 1, 9)), 0);
    new Timeline(directory, 100)
        .add(
            LongStream.range(60, 60 + Timeline.MAX_SPANS)
                .mapToObj(ts -> new Span(LEASED, ts, ts + 1))
                .toList(),
            50);
    assertThat(new Timeline(directory, 100).wasSkipped(5)).isTrue();
  }
}
