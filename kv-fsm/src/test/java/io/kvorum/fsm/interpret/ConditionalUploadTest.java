// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Mutation;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The end of an upload that names a timestamp. */
final class ConditionalUploadTest {

  private static final byte[] KEY = {'k'};

  @TempDir Path dir;
  private final SingleEntries log = new SingleEntries();

  @ParameterizedTest
  @EnumSource
  void itIsRefusedAfterAnyLaterChangeOfItsKey(StoreKind kind) {
    try (CheckpointableStore store = kind.open(dir.resolve("store"))) {
      long upload = log.commit(store, new Request.Upload(0, 0, List.of(KEY), 5_000));
      long put = log.commit(store, new Request.Write(List.of(Mutation.put(KEY, KEY))));
      assertThat(log.apply(store, finish(upload, put - 1))).isInstanceOf(Outcome.Conflict.class);
      long cleared = log.commit(store, new Request.DeletePrefix(KEY, null));
      assertThat(log.apply(store, finish(upload, put))).isInstanceOf(Outcome.Conflict.class);
      log.apply(store, new Request.Watermark(cleared));
      assertThat(log.apply(store, finish(upload, put))).isInstanceOf(Outcome.StartTooOld.class);
      assertThat(log.apply(store, finish(upload, Long.MAX_VALUE)))
          .isInstanceOf(Outcome.Invalid.class);

      assertThat(store.largeAt(KEY, log.commit(store, finish(upload, cleared)))).isNotNull();
    }
  }

  private static Request finish(long upload, long since) {
    return new Request.FinishUpload(
        upload, KEY, 1, KEY.length, UploadChecksum.next(0, KEY), 0, 0, 0, since);
  }
}
