// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.rocks.db.Durability;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class LiveEngineTest {

  /** Such as a heap that has no room for the cache of newest versions when a batch is opened. */
  @Test
  void whoCannotBeginToWriteHoldsUpNobody(@TempDir Path dir) throws Exception {
    Generations generations =
        Generations.open(
            dir, StoreOptions.defaults(), null, CacheLimits.USUAL, Durability.of(SyncMode.SYNC));
    try (LiveEngine live =
        new LiveEngine(dir, generations, generations.openCurrent(), TombstoneWriter.Pace.USUAL)) {
      assertThatThrownBy(() ->
              live.beginWriting(() -> {
                throw new OutOfMemoryError("a test");
              }))
          .isInstanceOf(OutOfMemoryError.class);
      CompletableFuture<Boolean> other =
          CompletableFuture.supplyAsync(() -> live.writing(() -> true));
      assertThat(other.get(20, TimeUnit.SECONDS)).isTrue();
    }
  }
}
