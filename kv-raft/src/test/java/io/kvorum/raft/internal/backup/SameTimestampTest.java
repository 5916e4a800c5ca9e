// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.cluster.restore.Restore;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A copy's backup has a timestamp within the kept commits of its original. */
class SameTimestampTest {

  private static final long THEN = LogTime.ofMillis(1_600_000_000_000L);
  private static final UUID COPY = new UUID(2, 2);

  @TempDir Path dir;

  private static LogReplay.Entry entry(long term, long index, Request request) {
    return new LogReplay.Entry(new LogPosition(term, index), Commands.of(request));
  }

  private static void apply(CheckpointableStore store, LogReplay.Entry entry) {
    try (LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      replay.add(entry);
      replay.finish();
    }
  }

  private CheckpointableStore store(String name) {
    return RocksMvccStore.open(dir.resolve(name), StoreOptions.defaults());
  }

  private LogPosition restore(Path source, long ts, String name) throws IOException {
    try (CheckpointableStore store = store(name)) {
      return new Restore(store, BlobStore.open(dir.resolve("parts")), dir.resolve("scratch"))
          .fill(source, ts)
          .position();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 11})
  void aCommitOfThatTimestampComesFirst(int forkedAfterMillis) throws IOException {
    Path folder = dir.resolve("backups");
    long committed = LogTime.after(THEN, 10);
    long forked = LogTime.after(THEN, forkedAfterMillis);
    long last = LogTime.after(THEN, 20);
    Backup ofCopy;
    try (CheckpointableStore store = store("store")) {
      apply(store, entry(1, 0, new Request.BeginHistory(new UUID(1, 1), THEN)));
      BackupManifest base = BackupManifest.read(StoppedStores.backUp(store, folder).path());
      Files.createDirectory(LogFile.directory(folder));
      try (ArchiveWriter log = ArchiveWriter.begin(folder, base, Scheduler.SYSTEM)) {
        for (var entry :
            List.of(
                entry(1, 1, new Request.Clock(committed)), entry(1, 2, new Request.Clock(last)))) {
          log.add(entry, part -> InputStream.nullInputStream(), Cancellation.NEVER);
        }
        log.commit(last, base.history());
      }
      apply(store, entry(9, 1, new Request.BeginHistory(COPY, forked)));
      FolderOwner.assign(folder, COPY, Scheduler.SYSTEM);
      ofCopy = StoppedStores.backUp(store, folder);
    }
    assertThat(ofCopy.last().timestamp()).isEqualTo(forked);
    assertThat(restore(folder, committed, "commit")).isEqualTo(new LogPosition(1, 1));
    assertThat(
            restore(
                forked == committed ? ofCopy.path() : folder,
                forked == committed ? MvccStore.LATEST : forked,
                "backup"))
        .isEqualTo(ofCopy.last().position());
  }
}
