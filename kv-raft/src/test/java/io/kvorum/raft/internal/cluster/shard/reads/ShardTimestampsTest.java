// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.cluster.shard.commits.LockResolver;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The network's threads look for timestamps, so only readers may wait for the store. */
final class ShardTimestampsTest {

  private boolean isOnReader;

  @Test
  void aReaderThatEndsAtOnceLeavesNoReadToTheCaller() {
    try (InMemoryMvccStore empty = InMemoryMvccStore.create(StoreOptions.defaults())) {
      ShardTimestamps timestamps =
          new ShardTimestamps(
              groupOf(new ColdStore(empty)),
              null,
              new LockResolver(
                  number -> Optional.empty(),
                  List::of,
                  deadline -> new CompletableFuture<>(),
                  this::onReader),
              (ts, deadline) -> new CompletableFuture<>(),
              this::onReader);

      assertThat(
              timestamps.find(
                  ReadKeys.all(),
                  ReadOptions.linearizable(),
                  Ticker.SYSTEM.deadline(Duration.ofMinutes(1))))
          .isCompletedWithValue(7L);
    }
  }

  /* The worst case: the task has ended before anything depends on it. */
  private void onReader(Runnable task) {
    isOnReader = true;
    task.run();
    isOnReader = false;
  }

  private static GroupClient groupOf(StoreReader store) {
    TimestampSource found = (keys, options, deadline) -> CompletableFuture.completedFuture(7L);
    return (GroupClient)
        Proxy.newProxyInstance(
            GroupClient.class.getClassLoader(),
            new Class<?>[] {GroupClient.class},
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "store" -> store;
                  case "isLocal" -> true;
                  default -> found;
                });
  }

  /** Has one prepared transaction, and nothing in memory. */
  private final class ColdStore extends CachedReader {
    private final StoreReader locks;

    ColdStore(StoreReader locks) {
      this.locks = locks;
    }

    @Override
    public StoreReader cached() {
      return new CachedReader();
    }

    @Override
    public byte[] getRecord(byte[] totals) {
      assertThat(isOnReader).isTrue();
      return ByteBuffer.allocate(128).putInt(Integer.BYTES, 1).array();
    }

    @Override
    public List<KeyValue> scanRecords(KeyRange range, int limit) {
      assertThat(isOnReader).isTrue();
      return locks.scanRecords(range, limit);
    }
  }
}
