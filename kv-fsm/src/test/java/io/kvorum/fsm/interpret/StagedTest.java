// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class StagedTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);
  private static final byte[] WRITE = encoded(new Request.Write(List.of(Mutation.put(KEY, KEY))));

  @TempDir Path dir;

  @ParameterizedTest
  @EnumSource
  void aRequestIsCarriedOutOnceAndLeavesNoChunks(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      long session = committed(apply(store, new Request.OpenSession(60_000)));
      Request staged = new Request.Staged(upload(store, WRITE), WRITE.length);
      assertThat(store.getAt(KEY, MvccStore.LATEST)).isNull();

      long ts = committed(apply(store, new Request.Once(session, 1, 0, staged)));

      assertThat(store.getAt(KEY, ts)).isEqualTo(KEY);
      assertThat(store.scanRecords(RecordKeys.all(RecordKeys.UPLOAD), 1)).isEmpty();
      assertThat(apply(store, new Request.Once(session, 1, 0, staged)))
          .isInstanceOf(Outcome.Duplicate.class);
      assertThat(apply(store, staged)).isInstanceOf(Outcome.UploadUnknown.class);
      assertThat(store.latestCommitTs(KEY)).hasValue(ts);
    }
  }

  @ParameterizedTest
  @EnumSource
  void otherBytesAreRefusedAndDropped(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      for (byte[] bytes :
          List.of(
              Arrays.copyOf(WRITE, WRITE.length - 1),
              encoded(new Request.Clock(Long.MAX_VALUE - 1)),
              encoded(new Request.Received(1, List.of(Mutation.delete(new byte[] {1})))),
              encoded(new Request.Staged(1, 1)))) {
        assertThat(apply(store, new Request.Staged(upload(store, bytes), bytes.length)))
            .isInstanceOf(Outcome.Invalid.class);
      }
      assertThat(apply(store, new Request.Staged(upload(store, WRITE), WRITE.length + 1L)))
          .isInstanceOf(Outcome.Invalid.class);

      assertThat(store.getAt(KEY, MvccStore.LATEST)).isNull();
      assertThat(store.scanRecords(RecordKeys.all(RecordKeys.UPLOAD), 1)).isEmpty();
    }
  }

  private static byte[] encoded(Request request) {
    return Commands.request(request).toByteArray();
  }

  private static long upload(CheckpointableStore store, byte[] bytes) {
    List<byte[]> chunks =
        List.of(Arrays.copyOf(bytes, 2), Arrays.copyOfRange(bytes, 2, bytes.length));
    return committed(apply(store, new Request.Upload(0, 0, chunks, 60_000)));
  }

  private static long committed(Outcome outcome) {
    return ((Outcome.Committed) outcome).commitTs();
  }

  private static Outcome apply(CheckpointableStore store, Request request) {
    LogPosition position = new LogPosition(1, store.appliedPosition().index() + 1);
    try (RaftBatch batch = store.openRaftBatch()) {
      Outcome outcome =
          new Interpreter(batch).interpret(position, Commands.decode(Commands.of(request))).get(0);
      batch.commit(position);
      return outcome;
    }
  }
}
