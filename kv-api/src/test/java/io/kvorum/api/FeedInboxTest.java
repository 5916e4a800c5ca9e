// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.SubmissionPublisher;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FeedInboxTest {

  private static final int COMMITS = 40;

  @ParameterizedTest
  @CsvSource({"10, 16", "300000, 4", "2000000, 1"})
  void aFeedFetchesAheadWithinItsLimitsAndGetsEveryEvent(int valueBytes, int fetched)
      throws InterruptedException {
    List<Change> changes = List.of(new Change.Put(new byte[1], new byte[valueBytes], 0));
    try (var watch = new SubmissionPublisher<CommitEvent>(Runnable::run, COMMITS);
        FeedInbox inbox = new FeedInbox()) {
      watch.subscribe(inbox);
      for (int ts = 1; ts <= COMMITS; ts++) {
        watch.submit(new CommitEvent(ts, changes));
      }

      for (int ts = 1; ts <= COMMITS; ts++) {
        assertThat(watch.estimateMaximumLag()).isEqualTo(Math.max(0, COMMITS - fetched - ts + 1));
        CommitEvent event = (CommitEvent) Objects.requireNonNull(inbox.poll(Duration.ZERO));
        assertThat(event.commitTs()).isEqualTo(ts);
        inbox.handled(event);
      }
    }
  }
}
