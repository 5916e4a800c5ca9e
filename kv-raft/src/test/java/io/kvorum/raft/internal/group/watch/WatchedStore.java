// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.Interpreter;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.ForkCheck;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;

/** A store that entries are applied to, as on a replica. */
public final class WatchedStore implements AutoCloseable {

  final CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults());
  public final AppliedWaiters waiters = new AppliedWaiters(LogPosition.NONE, 0);
  final StoredCommits commits = commitsOf(store);
  private long index;

  static StoredCommits commitsOf(StoreReader store) {
    return new StoredCommits(store, new ForkCheck(store));
  }

  /** Applies one entry and returns the timestamp of its last request. */
  public long apply(Request... requests) {
    List<Outcome> outcomes;
    LogPosition position = new LogPosition(1, ++index);
    try (RaftBatch batch = store.openRaftBatch()) {
      outcomes = new Interpreter(batch).interpret(position, new Command(0, List.of(requests)));
      batch.commit(position);
    }
    waiters.advance(position, store.lastCommitTs());
    return ((Outcome.Committed) outcomes.get(outcomes.size() - 1)).commitTs();
  }

  public long put(String key, String value) {
    return apply(new Request.Write(List.of(Mutation.put(bytes(key), bytes(value)))));
  }

  /** The walk over its commits. */
  public IdleWatches idleWatches(Executor threads, Ticker ticker) {
    return new IdleWatches(commits, waiters, threads, ticker);
  }

  /** Takes over the content of another replica, as when it has fallen behind. */
  void install(WatchedStore other, Path copy) {
    LogPosition position = other.store.checkpoint(copy);
    store.installCheckpoint(copy);
    index = position.index();
    waiters.advance(position, store.lastCommitTs());
  }

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    store.close();
  }
}
