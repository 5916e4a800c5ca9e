// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails with a version of Ratis whose log is built otherwise. */
class RatisInternalsTest {

  @TempDir Path folder;

  @Test
  void closingFindsTheWriterOfTheLog() {
    try (KvNode node = KvNode.open(folder)) {
      node.kv().put(new byte[] {'k'}, new byte[0]);
    }
    assertThat(RatisInternals.MISSED).isEmpty();
  }

  @Test
  void onlyTheEndOfAnAppendRunsInTheCallingThread() throws Exception {
    ThreadPoolExecutor pool;
    try (PlainRatis ratis =
        PlainRatis.start(
            PlainRatis.settings(folder), new Parameters(), new BaseStateMachine(), "n1", "n2")) {
      pool = RatisInternals.serverPool(ratis.division()).orElseThrow();
      ratis.append(PlainRatis.entries(1, 0, 0)).get(); // the pool has a thread now
      FastPaths.answerAtOnce(pool);
      await().until(() -> pool.getPoolSize() == 0);

      CompletableFuture<Thread> ending = new CompletableFuture<>();
      CompletableFuture.completedFuture(0)
          .whenCompleteAsync((result, error) -> ending.complete(Thread.currentThread()), pool)
          .get();
      assertThat(ending).isCompletedWithValue(Thread.currentThread());
      assertThat(CompletableFuture.supplyAsync(Thread::currentThread, pool).get())
          .isNotSameAs(Thread.currentThread());
      ratis.append(PlainRatis.entries(1, 1, 1)).get();
      assertThat(pool.getPoolSize()).isZero();
    }
    assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
  }
}
