// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.contract;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.badinput.BadInputContract;
import io.kvorum.store.rocks.RocksMvccStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The whole contract on the store on disk. */
class RocksContractTest
    implements ReadContract,
        WriteContract,
        PlainWriteContract,
        BatchContract,
        ChangedKeysContract,
        StateRecordContract,
        LargeVersionContract,
        RestoreContract,
        LifeContract,
        MistakeContract,
        BadInputContract {

  @TempDir Path scratch;
  private final List<CheckpointableStore> open = new ArrayList<>();

  @BeforeEach
  void openStore() {
    another(StoreOptions.defaults().withMaxValueBytes(MAX_VALUE_BYTES));
  }

  @AfterEach
  void closeStores() {
    open.forEach(CheckpointableStore::close);
  }

  @Override
  public CheckpointableStore store() {
    return open.get(0);
  }

  @Override
  public CheckpointableStore another(StoreOptions base) {
    StoreOptions options = base.withFsmSyncMode(SyncMode.NOSYNC);
    CheckpointableStore store =
        RocksMvccStore.open(scratch.resolve("store-" + open.size()), options);
    open.add(store);
    return store;
  }

  /** Each costs a database; every bit is flipped with more effort. */
  @Override
  public int bitsBetweenFlips() {
    return Integer.getInteger("kvorum.effort", 1) > 1 ? 1 : 7;
  }

  @Override
  public Path scratch() {
    return scratch;
  }
}
