// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.store.rocks.RocksMvccStore;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The budgets of callers whose transport holds every answer until the test takes it. */
final class CallerTest {

  private static final int MIB = 1 << 20;

  private final Queue<Runnable> threads = new ArrayDeque<>();
  private final List<CompletableFuture<PeerAnswer>> open = new ArrayList<>();
  private final Callers callers =
      new Callers((request, caller) -> {
        open.add(new CompletableFuture<>());
        return open.get(open.size() - 1);
      });
  private final Caller paused = callers.accept(PeerIdentity.TRUSTED);
  private final Caller other = callers.accept(PeerIdentity.TRUSTED);
  private int reads;

  private CompletableFuture<ResultProto> read(Caller caller, int bytes) {
    return caller.read(
        threads::add,
        () -> {
          reads++;
          return ResultProto.newBuilder().setContent(ByteString.copyFrom(new byte[bytes])).build();
        });
  }

  private void work() {
    while (!threads.isEmpty()) {
      threads.remove().run();
    }
  }

  @Test
  void aReadChangesThreadsOnlyForTheDiskOrAFullConnection(@TempDir Path dir) {
    byte[] near = {1};
    byte[] far = {3};
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      // The long values keep the key out of the blocks that an open reads.
      store.putAt(new byte[] {2}, new byte[100_000], 1, 0);
      store.putAt(far, far, 1, 0);
      store.putAt(new byte[] {4}, new byte[100_000], 1, 0);
      store.rewriteFiles(false);
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      store.putAt(near, near, 2, 0);

      assertThat(get(store, near)).isCompletedWithValue(ByteString.copyFrom(near));
      CompletableFuture<ByteString> fromDisk = get(store, far);
      assertThat(fromDisk).isNotDone();
      work();
      assertThat(fromDisk).isCompletedWithValue(ByteString.copyFrom(far));

      paused.unsent(MIB);
      CompletableFuture<ByteString> behind = get(store, near);
      work();
      assertThat(behind).isNotDone();
      paused.unsent(0);
      work();
      assertThat(behind).isCompletedWithValue(ByteString.copyFrom(near));
    }
  }

  private CompletableFuture<ByteString> get(StoreReader store, byte[] key) {
    return paused
        .read(
            threads::add,
            store,
            seen ->
                ResultProto.newBuilder()
                    .setContent(ByteString.copyFrom(Objects.requireNonNull(seen.getAt(key, 2))))
                    .build())
        .thenApply(ResultProto::getContent);
  }

  @Test
  void readsWaitWhileTheConnectionTakesNoBytesAndEndWithIt() {
    List<CompletableFuture<Void>> answers = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      answers.add(read(paused, MIB).thenRun(() -> paused.unsent(MIB)));
    }
    work();
    assertThat(reads).isEqualTo(Caller.READS);
    CompletableFuture<ResultProto> beside = read(other, MIB);
    work();
    assertThat(beside).isCompleted();

    paused.unsent(0);
    work();
    assertThat(reads).isEqualTo(2 * Caller.READS + 1);
    paused.end();
    assertThat(threads).isEmpty();
    assertThat(answers).allMatch(CompletableFuture::isDone);
    assertThat(read(paused, 1)).isCompletedExceptionally();
  }

  @Test
  void moreScansRunAtOnceInAColdStore() {
    Queue<Runnable> prefetchers = new ArrayDeque<>();
    Prefetching cold =
        new Prefetching() {
          @Override
          public boolean isCold() {
            return true;
          }

          @Override
          public Executor readers(Executor usual) {
            return prefetchers::add;
          }
        };
    for (int i = 0; i < 100; i++) {
      var _ = paused.scan(threads::add, cold, ResultProto::getDefaultInstance);
      var _ = other.scan(threads::add, Prefetching.NONE, ResultProto::getDefaultInstance);
    }
    assertThat(prefetchers).hasSize(Caller.COLD_READS);
    assertThat(threads).hasSize(Caller.READS);
  }

  @Test
  void aNodeThatIsFullRefusesOnlyLongAnswers() {
    paused.unsent(Callers.UNSENT_BYTES);
    CompletableFuture<ResultProto> small = read(other, 1_000);
    CompletableFuture<ResultProto> large = read(other, MIB);
    work();
    assertThat(small).isCompleted();
    assertThatThrownBy(large::join).hasCauseInstanceOf(UnavailableException.class);

    paused.end();
    paused.unsent(Callers.UNSENT_BYTES); // a late answer
    CompletableFuture<ResultProto> again = read(other, MIB);
    work();
    assertThat(again).isCompleted();
  }

  @Test
  void openCallsHaveABudgetOfBytes() {
    CallProto call = CallProto.newBuilder().setSplit(ByteString.copyFrom(new byte[MIB])).build();
    Addressed request = new Addressed(null, null, new PeerRequest.Call(call));
    for (int i = 0; i < Caller.REQUEST_BYTES / MIB; i++) {
      assertThat(paused.answer(request)).isNotDone();
    }
    assertThatThrownBy(() -> paused.answer(request).cancel(false))
        .isInstanceOf(OverloadedException.class);
    assertThat(other.answer(request)).isNotDone();
    open.get(0).complete(new PeerAnswer.Done());
    assertThat(paused.answer(request)).isNotDone();
  }
}
