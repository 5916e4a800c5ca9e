// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.ReservedPort;
import io.kvorum.store.DurableFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fails with a version of Ratis whose log is built otherwise. */
class RatisInternalsTest {

  @TempDir Path folder;

  @Test
  void aNodeFindsAllInternals() {
    try (KvNode node = KvNode.open(folder)) {
      node.kv().put(new byte[] {'k'}, new byte[0]);
    }
    assertThat(RatisInternals.MISSED).isEmpty();
  }

  /** The control's close waits for the eviction's thread, which waits for the closer's lock. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLogClosesWhileItsCacheIsBeingEvicted(boolean isControl) throws Exception {
    RaftProperties settings = PlainRatis.settings(folder);
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(settings, 1);
    try (PlainRatis ratis =
        PlainRatis.start(settings, new Parameters(), new BaseStateMachine(), "n1", "n2")) {
      if (!isControl) {
        RatisInternals.evictOn(task -> new Thread(task).start(), ratis.log());
      }
      FutureTask<Boolean> closing =
          new FutureTask<>(() -> {
            try (var _ = ((RaftLogBase) ratis.log()).writeLock()) {
              for (int index = 0; !waitsIn("checkAndEvictCache"); index++) {
                // Each new term begins a segment, which asks for an eviction.
                ratis.log().append(PlainRatis.entries(index + 1, index, index)).getFirst().get();
              }
              ratis.log().close();
            }
            return true;
          });
      Thread closer = Thread.ofPlatform().start(closing);

      if (isControl) {
        await().until(() -> waitsIn("AwaitToRun.close"));
        closer.interrupt();
      }

      assertThat(closing.get(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  private static boolean waitsIn(String method) {
    return Thread.getAllStackTraces().entrySet().stream()
        .anyMatch(thread ->
            thread.getKey().getState() == Thread.State.WAITING
                && Arrays.toString(thread.getValue()).contains(method));
  }

  /** A newcomer asks for today's members at each start, until it has applied a configuration. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReplicaStartsWithOtherMembersThanAtItsFirstStart(boolean isControl) throws Exception {
    RaftProperties settings = PlainRatis.settings(folder.resolve("plain"));
    Path first;
    try (PlainRatis ratis =
        PlainRatis.start(settings, new Parameters(), new BaseStateMachine(), "n1", "n3")) {
      first = ratis.dir().resolve("current/raft-meta.bootstrap");
    }
    if (isControl) {
      assertThatThrownBy(() ->
              PlainRatis.start(settings, new Parameters(), new BaseStateMachine(), "n1", "n2"))
          .hasStackTraceContaining("Conflicting bootstrap configuration");
      return;
    }
    KvNode.Builder node =
        KvNode.builder()
            .dataDir(folder.resolve("node"))
            .peer("n1")
            .group("n1=127.0.0.1:" + ReservedPort.next() + ",n2=127.0.0.1:" + ReservedPort.next());
    node.start().close();
    Path log = DurableFiles.list(folder.resolve("node/raft")).getFirst().resolve("current");
    Files.copy(first, log.resolve(first.getFileName()), StandardCopyOption.REPLACE_EXISTING);

    try (KvNode started = node.start()) {
      assertThat(started.failure()).isEmpty();
    }
  }

  @Test
  void aCloseEndsWhenTheUpdaterFailsMeanwhile() throws Exception {
    CompletableFuture<Void> applying = new CompletableFuture<>();
    BaseStateMachine machine =
        new BaseStateMachine() {
          @Override
          public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            applying.join();
            return super.applyTransaction(transaction);
          }
        };
    PlainRatis ratis =
        PlainRatis.start(PlainRatis.settings(folder), new Parameters(), machine, "n1", "n2");
    LogEntryProto.Builder members = LogEntryProto.newBuilder().setTerm(1).setIndex(1);
    members.getConfigurationEntryBuilder().addPeers(PlainRatis.peer("n1").getRaftPeerProto());
    ratis.append(List.of(PlainRatis.entries(1, 0, 0).getFirst(), members.build())).get();
    assertThat(ratis.log().updateCommitIndex(1, 1, false)).isTrue();
    Files.createDirectories(ratis.dir().resolve("current/raft-meta.conf.tmp/in-the-way"));
    Thread closer = Thread.ofPlatform().start(ratis.division()::close);
    await().until(() -> waitsIn("stopAndJoin"));
    RatisInternals.endFailedUpdater(ratis.division()); // it is sound so far, and goes on
    applying.complete(null);

    assertThat(closer.join(Duration.ofMillis(300))).as("Ratis by itself").isFalse();
    await()
        .until(() -> {
          RatisInternals.endFailedUpdater(ratis.division());
          return !closer.isAlive();
        });

    assertThat(ratis.division().getInfo().getLastAppliedIndex()).isZero();
    ratis.close();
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
