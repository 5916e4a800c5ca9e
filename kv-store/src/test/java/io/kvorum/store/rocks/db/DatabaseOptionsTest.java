// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** RocksDB writes down how it was opened: what we rely on, whether we set it or it is a default. */
class DatabaseOptionsTest {

  @TempDir Path dir;

  @Test
  void aDatabaseIsOpenedAsTheRulesOfThePackageNeedIt() throws IOException {
    RocksMvccStore.open(dir, StoreOptions.defaults()).close();
    List<String> options = optionsOf(dir.resolve("gen-000001"));
    assertThat(options)
        .as("R3, and the format of a log that WalTail reads")
        .contains(
            "track_and_verify_wals=true",
            "wal_recovery_mode=kPointInTimeRecovery",
            "recycle_log_file_num=0",
            "wal_compression=kNoCompression",
            "manual_wal_flush=false");
    assertThat(options)
        .as("R4: what failed is not tried again, and nothing is flushed after it")
        .contains(
            "max_bgerror_resume_count=0",
            "avoid_flush_during_shutdown=true",
            "paranoid_checks=true");
    assertThat(options)
        .as("R1, R8: a batch is applied as one, in the order of the writes")
        .contains(
            "unordered_write=false", "two_write_queues=false", "enable_pipelined_write=false");
    assertThat(options)
        .as("an open moves what the logs hold into table files")
        .contains("avoid_flush_during_recovery=false");
    assertThat(options)
        .as("a read loads a few KiB, also when the cache cannot hold all indexes and filters")
        .contains("index_type=kTwoLevelIndexSearch", "partition_filters=true");
    assertThat(options)
        .as("what TableFile verifies, and what earlier releases read")
        .contains("file_checksum_gen_factory=FileChecksumGenCrc32cFactory", "format_version=5");
    assertThat(options)
        .as("bounds of memory and files; no file but tables holds data")
        .contains(
            "max_write_buffer_number=2",
            "level0_stop_writes_trigger=36",
            "memtable_max_range_deletions=512",
            "max_compaction_bytes=268435456",
            "max_open_files=-1",
            "enable_blob_files=false");
    assertThat(options)
        .as("an idle store collects no statistics")
        .contains("stats_dump_period_sec=0", "stats_persist_period_sec=0");
    assertThat(options)
        .as("each kind of state record has a hint of its own")
        .contains("memtable_insert_with_hint_prefix_extractor=rocksdb.CappedPrefix.2");
  }

  @ParameterizedTest
  @CsvSource({"SYNC, 4", "NOSYNC, 4", "NOWAL, 8"})
  void level0IsCompactedAtTheSameBytesInEveryMode(SyncMode mode, int files) throws IOException {
    RocksMvccStore.open(dir, StoreOptions.defaults().withFsmSyncMode(mode)).close();

    assertThat(optionsOf(dir.resolve("gen-000001")))
        .contains("level0_file_num_compaction_trigger=" + files);
  }

  private static List<String> optionsOf(Path generation) throws IOException {
    try (Stream<Path> files = Files.list(generation)) {
      Path newest =
          files
              .filter(file -> file.getFileName().toString().startsWith("OPTIONS-"))
              .max(Path::compareTo)
              .orElseThrow();
      return Files.readAllLines(newest).stream().map(String::trim).toList();
    }
  }
}
