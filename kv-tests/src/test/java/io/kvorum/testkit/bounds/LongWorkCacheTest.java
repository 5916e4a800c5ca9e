// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.store.rocks.RocksMvccStore;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Work on a table of more than twice the block cache leaves the blocks of other calls there. */
@Tag("slow")
final class LongWorkCacheTest {
  private static final int ROWS = 6_000;
  private static final int USED_ROWS = 200;
  private static final String TEXT = "x".repeat(4_200); // a block for each row
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withMaxValueBytes(1 << 20).withMemoryBudget(80L << 20);

  record Note(long id, long author, String text) {}

  @TempDir Path folder;

  @Test
  void aStreamACountAndAnIndexBuildEvictNothing() throws RocksDBException {
    try (KvNode node = start()) {
      assertThat(node.statistics().memory().maxStore()).isLessThan(ROWS / 2L * TEXT.length());
      fill(table("notes", node.kv()), ROWS);
      fill(table("used", node.kv()), USED_ROWS);
    }
    try (RocksMvccStore store = RocksMvccStore.open(folder.resolve("node/store"), OPTIONS)) {
      assertThat(store.lastCommitTs()).isPositive();
      store.rewriteFiles(true); // or a compaction would replace the blocks
    }
    try (KvNode node = start();
        RocksDB any = RocksDB.open(folder.resolve("any").toString())) {
      Table<Long, Note> used = table("used", node.kv());
      Table<Long, Note> notes = table("notes", node.kv());
      assertThat(missedBlocks(used, any)).isGreaterThan(USED_ROWS / 2);

      assertThat(notes.entries().stream().mapToLong(row -> 1).sum()).isEqualTo(ROWS);
      Table<Long, Note> indexed =
          Table.builder("notes", Note.class, "id", Long.class)
              .index("by-author", "author")
              .open(node.kv());
      assertThat(notes.entries().count()).isEqualTo(ROWS);
      assertThat(indexed.entriesBy("by-author").count()).isEqualTo(ROWS);

      assertThat(missedBlocks(used, any)).isZero();
    }
  }

  /* The counts belong to the thread, and any database hands them out. */
  private static long missedBlocks(Table<Long, Note> table, RocksDB any) {
    PerfContext counts = any.getPerfContext();
    long before = counts.getBlockReadCount();
    assertThat(table.entries().page(null, USED_ROWS).items()).hasSize(USED_ROWS);
    return counts.getBlockReadCount() - before;
  }

  private KvNode start() {
    return KvNode.builder()
        .dataDir(folder.resolve("node"))
        .fsmSyncMode(SyncMode.NOWAL)
        .storeOptions(OPTIONS)
        .maxInFlight(1_024, 24L << 20)
        .start();
  }

  private static Table<Long, Note> table(String name, ReplicatedKv kv) {
    return Table.builder(name, Note.class, "id", Long.class).open(kv);
  }

  private static void fill(Table<Long, Note> table, int rows) {
    for (long at = 0; at < rows; at += 100) {
      table.putAll(LongStream.range(at, at + 100).mapToObj(i -> new Note(i, i % 7, TEXT)).toList());
    }
  }
}
