// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.internal.call.CriticalPath;
import io.kvorum.store.memory.InMemoryMvccStore;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which thread applies; KvStateMachineTest has what is applied. */
@Timeout(60)
final class ApplyLoopTest {

  private final List<String> appliers = new CopyOnWriteArrayList<>();
  private volatile long committed;

  @Test
  void theLastCommittedEntryIsAppliedByItsCallerAndAnyOtherByTheLoop() throws Exception {
    try (CheckpointableStore store = InMemoryMvccStore.create(StoreOptions.defaults())) {
      ApplyLoop loop =
          new ApplyLoop(store, new Noted(), ApplyLimits.defaults(), () -> committed, "loop");

      ApplyItem lone = item(0);
      loop.add(lone);
      assertThat(lone.future()).isCompleted();

      committed = 2;
      loop.add(item(1));
      assertThat(loop.awaitApplied(30_000)).isTrue();

      assertThat(appliers).containsExactly(Thread.currentThread().getName(), "loop");
      assertThat(loop.close(30_000)).isTrue();
    }
  }

  private static ApplyItem item(long index) {
    return ApplyItem.ofPosition(new LogPosition(1, index));
  }

  private final class Noted implements ApplyLoop.Observer {
    @Override
    public void skipped(LogPosition position) {}

    @Override
    public void applied(LogPosition position) {
      appliers.add(CriticalPath.isOn() ? Thread.currentThread().getName() : "an unmarked thread");
    }

    @Override
    public void failed(Throwable first) {}
  }
}
