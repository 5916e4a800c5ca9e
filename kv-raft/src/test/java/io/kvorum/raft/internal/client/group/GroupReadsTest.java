// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.RecentUse;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.rocks.RocksMvccStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GroupReadsTest {

  private static final byte[] EARLIER = "earlier".getBytes(UTF_8);
  private static final byte[] CACHED = "cached".getBytes(UTF_8);

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final List<Runnable> readers = new ArrayList<>();
  private final CompletableFuture<Long> round = new CompletableFuture<>();

  @Test
  @SuppressWarnings("NullAway") // no stream is opened
  void onlyAGetThatMayWaitForTheDiskGoesToAReader(@TempDir Path dir) {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      // The long values keep the key out of the blocks that an open reads.
      store.applyMutations(
          List.of(
              Mutation.put(new byte[] {'d'}, new byte[100_000]),
              Mutation.put(EARLIER, EARLIER),
              Mutation.put(new byte[] {'f'}, new byte[100_000])),
          List.of(),
          0,
          1);
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.applyMutations(List.of(Mutation.put(CACHED, CACHED)), List.of(), 1, 2);
      GroupReads reads =
          new GroupReads(
              call -> store,
              null,
              (keys, options, until) -> round,
              readers::add,
              new Lifecycle("n1", new RecentUse(scheduler)));
      Deadline deadline = scheduler.deadline(Duration.ofSeconds(1));
      var cached = reads.getAsync(CACHED, ReadOptions.linearizable(), deadline);
      var earlier = reads.getAsync(EARLIER, ReadOptions.linearizable(), deadline);

      round.complete(2L);

      assertThat(cached.getNow(null)).isEqualTo(CACHED);
      assertThat(earlier).isNotDone();
      assertThat(readers).hasSize(1);
      readers.get(0).run();
      assertThat(earlier.getNow(null)).isEqualTo(EARLIER);
    }
  }
}
