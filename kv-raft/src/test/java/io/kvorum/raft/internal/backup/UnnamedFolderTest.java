// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A folder from before a group had an id, when that group is upgraded. */
class UnnamedFolderTest {

  private static final LogPosition BASE = new LogPosition(2, 100);
  private static final long THEN = LogTime.ofMillis(1_600_000_000_000L);

  @TempDir Path dir;
  private Path folder = Path.of("");

  @BeforeEach
  void backUp() throws IOException {
    try (RocksMvccStore store =
        RocksMvccStore.open(dir.resolve("store"), StoreOptions.defaults())) {
      store.applyMutationsRaft(
          BASE, List.of(Mutation.put(new byte[1], new byte[1])), List.of(), THEN, THEN);
      folder = dir.resolve("backups");
      StoppedStores.backUp(store, folder);
    }
  }

  @Test
  void onlyAGroupThatIsLaterInTimeAndPositionMayWrite() throws IOException {
    RestorePlan plan = new RestorePlan(folder);
    long later = LogTime.after(THEN, 60_000);
    Commit upgraded = new Commit(later, new LogPosition(3, 150));
    Commit founded = new Commit(later, new LogPosition(3, 1));
    Commit now = new Commit(later + 1000, new LogPosition(3, 900));
    Lineage none = new Lineage(List.of());

    FolderOwner.checkHistory(plan, none, upgraded);
    FolderOwner.checkHistory(plan, namedAt(upgraded), now);
    assertThatThrownBy(() -> FolderOwner.checkHistory(plan, none, founded))
        .hasMessageContaining("another group");
    assertThatThrownBy(() -> FolderOwner.checkHistory(plan, namedAt(founded), now))
        .hasMessageContaining("another group");
  }

  private static Lineage namedAt(Commit commit) {
    long ts = commit.timestamp();
    return new Lineage(
        List.of(new Lineage.History(new UUID(1, 2), false, commit.position(), ts - 1, ts)));
  }

  @Test
  void aLogFileOfVersionOneIsContinuedInANewFile() throws IOException {
    ByteBuffer old = ByteBuffer.allocate(60); // with a torn end
    seal(old.put("KVLOG 1\n".getBytes(US_ASCII)).putLong(2).putLong(100), 0);
    seal(old.putInt(-1).putLong(2).putLong(101), 28);
    int whole = old.position();
    Files.createDirectory(LogFile.directory(folder));
    Path file = Files.write(LogFile.at(folder, BASE).path(), old.array());

    for (int i = 1; i <= 2; i++) {
      RestorePlan plan = new RestorePlan(folder);
      try (ArchiveWriter log =
          new ArchiveWriter(
              plan, ArchiveTip.read(plan, Cancellation.NEVER).orElseThrow(), Scheduler.SYSTEM)) {
        var entry =
            new LogReplay.Entry(
                new LogPosition(3, 101 + i), Commands.of(new Request.Clock(THEN + i)));
        log.add(entry, part -> InputStream.nullInputStream(), Cancellation.NEVER);
        log.commit(THEN + i, HistoryName.NONE);
      }
    }
    assertThat(Files.readAllBytes(file)).startsWith(Arrays.copyOf(old.array(), whole));
    assertThat(DurableFiles.list(LogFile.directory(folder)))
        .filteredOn(path -> path.getFileName().toString().startsWith("log-"))
        .hasSize(2)
        .contains(file);
    BackupReport report = BackupFolder.verify(folder);
    assertThat(report.problems()).isEmpty();
    assertThat(report.spans()).containsExactly(new BackupReport.Span(THEN, THEN + 2));
  }

  private static void seal(ByteBuffer bytes, int from) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate().flip().position(from));
    bytes.putInt((int) crc.getValue());
  }
}
