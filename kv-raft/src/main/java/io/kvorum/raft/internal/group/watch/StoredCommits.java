// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.CommitPages;
import io.kvorum.raft.internal.group.read.ForkCheck;
import java.util.function.LongSupplier;

/** The commits that a store remembers. All watches of a replica share one such object. */
public record StoredCommits(StoreReader store, CommitPages pages, ForkCheck forks)
    implements CommitSource {

  public StoredCommits(StoreReader store, ForkCheck forks) {
    this(store, new CommitPages(store), forks);
  }

  @Override
  public CommitReader open(KeyRange range, long afterTs, long startTs, LongSupplier reached) {
    return new EventReader(this, reached, new WatchedRange(range), afterTs, startTs);
  }
}
