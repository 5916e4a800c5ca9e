// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The caches of state records, while a write has reached the database but not them. */
final class StateRecordsTest {

  private static final int WRITES = 100;
  private static final KeyRange LOG = KeyRange.prefix(new byte[] {'l'});

  /** The last record that the caches are told of. */
  private static final byte[] NEWEST = {'z'};

  @Test
  void aReaderThatHasSeenAWriteFindsAllOfIt(@TempDir Path dir) {
    StoreOptions options = StoreOptions.defaults().withFsmSyncMode(SyncMode.NOSYNC);
    try (RocksMvccStore store = RocksMvccStore.open(dir, options)) {
      write(store, 1);
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> {
            for (long number = 2; number <= WRITES; number++) {
              write(store, number);
            }
          });
      try {
        do {
          long seen = number(store.scanRecords(LOG, 1).get(0).value());
          assertThat(number(requireNonNull(store.getRecord(NEWEST)))).isGreaterThanOrEqualTo(seen);
          assertThat(store.minRetainedTs()).isGreaterThanOrEqualTo(seen - 1);
          long reached = store.lastCommitTs();
          List<KeyValue> recent = store.recentRecords(LOG, 9, 1_000).records();
          assertThat(recent).hasSize(1);
          assertThat(number(recent.get(0).value())).isGreaterThanOrEqualTo(reached);
        } while (!writer.isDone());
      } finally {
        writer.join();
      }
    }
  }

  /* Replaces the one record of the log. The other records make the write slow. */
  private static void write(RocksMvccStore store, long number) {
    try (RaftBatch batch = store.openRaftBatch()) {
      byte[] value = ByteBuffer.allocate(Long.BYTES).putLong(number).array();
      if (number > 1) {
        batch.deleteRecords(KeyRange.only(key('l', number - 1)));
      }
      batch.setMinRetainedTs(number - 1);
      batch.advanceTo(number);
      batch.putRecord(key('l', number), value);
      batch.putRecord(NEWEST, value);
      for (int other = 0; other < 300; other++) {
        batch.putRecord(key('a', other), value);
      }
      batch.commit(new LogPosition(1, number));
    }
  }

  private static byte[] key(char space, long number) {
    return ByteBuffer.allocate(1 + Long.BYTES).put((byte) space).putLong(number).array();
  }

  private static long number(byte[] value) {
    return ByteBuffer.wrap(value).getLong();
  }
}
