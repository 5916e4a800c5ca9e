// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.ratis.GroupLevel;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The feature level of a group that lives on other nodes, as far as this one knows it. Whoever asks
 * gets the level that is known, and has it asked for anew. Thread-safe.
 */
final class RemoteLevel implements GroupLevel.Stored {

  private final RemoteStore store;
  private final Executor threads;
  private final AtomicBoolean asking = new AtomicBoolean();
  private final AtomicInteger known = new AtomicInteger(FeatureLevel.FIRST);

  /**
   * @param store of the group, which asks other nodes
   * @param threads may wait for them
   */
  RemoteLevel(RemoteStore store, Executor threads) {
    this.store = store;
    this.threads = threads;
  }

  @Override
  public int known() {
    if (known.get() < FeatureLevel.NEWEST && asking.compareAndSet(false, true)) {
      threads.execute(this::ask);
    }
    return known.get();
  }

  @Override
  public int asked(Deadline deadline) {
    return learn(store.until(deadline));
  }

  /* Answers may pass each other, and the level never falls. */
  private int learn(CheckpointableStore from) {
    return known.accumulateAndGet(FeatureLevel.of(from), Math::max);
  }

  private void ask() {
    try {
      int unused = learn(store);
    } catch (KvException e) {
      // Whoever needs it asks again.
    } finally {
      asking.set(false);
    }
  }
}
