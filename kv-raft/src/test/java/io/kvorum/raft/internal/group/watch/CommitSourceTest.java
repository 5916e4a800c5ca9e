// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.fsm.wire.Request;
import java.util.UUID;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/**
 * A watch of a remote group outlives the replicas of the group, and opens a reader for each page.
 */
final class CommitSourceTest {

  @Test
  void aWatchThatHasPassedCommitsWhichAForkLeftOutEnds() {
    try (WatchedStore group = new WatchedStore()) {
      long start = group.put("k", "first");
      long kept = group.put("k", "kept");
      long fork = group.apply(new Request.BeginHistory(UUID.randomUUID(), kept + 100));
      long after = group.put("k", "after");
      CommitSource commits = group.commits;
      LongFunction<CommitReader> at =
          position -> commits.open(KeyRange.all(), position, start, () -> after);

      assertThatThrownBy(() -> at.apply(kept + 1).next(1))
          .isInstanceOf(ReadTimestampCompactedException.class);
      assertThat(at.apply(kept).next(1)).extracting(CommitEvent::commitTs).isEqualTo(after);
      assertThat(at.apply(fork).next(1)).extracting(CommitEvent::commitTs).isEqualTo(after);
    }
  }
}
