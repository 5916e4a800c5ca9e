// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.check.StoreCheck;
import io.kvorum.store.codec.StoreKeys;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

final class EarlierFormatTest {

  @TempDir Path dir;

  @Test
  void aStoreOfFormat2OpensAndGetsFormat3() throws RocksDBException {
    Path database = dir.resolve("store/gen-000001");
    byte[] key = {1};
    try (CheckpointableStore store = open()) {
      store.putAt(key, key, 1, 0);
    }
    assertThat(format(database)).containsExactly(3);
    try (Options options = new Options();
        RocksDB db = RocksDB.open(options, database.toString())) {
      db.put(StoreKeys.format(), new byte[] {2});
    }
    assertThat(StoreCheck.check(dir.resolve("store")).problems()).isEmpty();

    try (CheckpointableStore store = open()) {
      assertThat(store.getAt(key, 1)).isEqualTo(key);
    }
    assertThat(format(database)).containsExactly(3);
  }

  private CheckpointableStore open() {
    return RocksMvccStore.open(dir.resolve("store"), StoreOptions.defaults());
  }

  private static byte[] format(Path database) throws RocksDBException {
    try (Options options = new Options();
        RocksDB db = RocksDB.openReadOnly(options, database.toString())) {
      return db.get(StoreKeys.format());
    }
  }
}
