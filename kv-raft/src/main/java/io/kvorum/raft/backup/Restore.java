// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.api.SnapshotFormatException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.PartReads;
import io.kvorum.fsm.wire.Part;
import io.kvorum.raft.parts.PartStore;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Fills an empty store from a backup, and a directory with the parts that the store refers to. */
public final class Restore {

  private final CheckpointableStore store;
  private final Path folder;
  private final long upTo;
  private final boolean isWhole;

  private Restore(CheckpointableStore store, Path folder, long upTo, boolean isWhole) {
    this.store = store;
    this.folder = folder;
    this.upTo = upTo;
    this.isWhole = isWhole;
  }

  /**
   * Fills the store.
   *
   * @param parts gets the bytes of large values that are kept beside the log
   * @param source a folder of backups, one backup of it, or a file with a backup stream
   * @param upTo the last commit timestamp that is wanted; {@link MvccStore#LATEST} for everything.
   *     Only a folder has more than one moment
   * @return the last commit that the store holds now
   * @throws InvalidArgumentException if there is no backup, or none that is old enough
   * @throws StoreCorruptException if a file was cut, changed or lost, naming it; or if the commits
   *     before the wanted one are not in the folder
   */
  public static Commit fill(CheckpointableStore store, PartStore parts, Path source, long upTo) {
    boolean isFolder = Files.isDirectory(source) && !BackupFolder.isBackup(source);
    if (!isFolder && upTo != MvccStore.LATEST) {
      throw new InvalidArgumentException(
          source + " is a single backup, of one moment; name the folder to choose another moment");
    }
    if (isFolder) {
      new Restore(store, source, upTo, false).run();
    } else if (Files.isDirectory(source)) {
      store.installCheckpoint(BackupFolder.verified(source));
    } else {
      stream(store, parts, source);
    }
    if (Files.isDirectory(source)) {
      fill(store, parts, source, isFolder);
    }
    return new Commit(store.lastCommitTs(), store.appliedPosition());
  }

  /**
   * Fills the store of one of several groups, up to a moment that was noted for all of them.
   *
   * @param source its folder of backups
   * @throws StoreCorruptException as {@link #fill}, and if the folder ends before the moment:
   *     another group may have the rest of a transaction
   */
  public static Commit fillOneOfAll(
      CheckpointableStore store, PartStore parts, Path source, long moment) {
    new Restore(store, source, moment, true).run();
    fill(store, parts, source, true);
    return new Commit(store.lastCommitTs(), store.appliedPosition());
  }

  private static void fill(
      CheckpointableStore store, PartStore parts, Path source, boolean isFolder) {
    Set<Part> wanted = new LinkedHashSet<>();
    long unused = PartReads.visit(store, wanted::add);
    try {
      List<Path> directories =
          isFolder ? BackupParts.in(source) : List.of(BackupParts.directory(source));
      for (Part part : wanted) {
        parts.store(part, ByteBuffer.wrap(BackupParts.read(part, directories)));
      }
    } catch (IOException e) {
      throw BackupFolder.unreadable(source, e);
    }
  }

  private static void stream(CheckpointableStore store, PartStore parts, Path file) {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file), 1 << 16)) {
      BackupStream.read(in, store, parts);
    } catch (SnapshotFormatException e) {
      throw new StoreCorruptException(
          "the backup " + file + " is refused: " + e.getMessage() + "; use another one", e);
    } catch (IOException e) {
      throw new KvException("the backup cannot be read: " + DiskError.reason(e), e);
    }
  }

  private void run() {
    List<Backup> backups = BackupFolder.list(folder);
    if (backups.isEmpty()) {
      throw new InvalidArgumentException("there is no backup in " + folder);
    }
    Backup base = null;
    for (Backup each : backups) {
      base = each.last().timestamp() <= upTo ? each : base;
    }
    if (base == null) {
      throw new InvalidArgumentException(
          "the oldest backup in "
              + folder
              + " is of "
              + backups.get(0).time()
              + "; an earlier moment cannot be restored");
    }
    store.installCheckpoint(BackupFolder.verified(base.path()));
    try {
      replay(base, backups);
    } catch (IOException e) {
      throw BackupFolder.unreadable(folder, e);
    }
  }

  private void replay(Backup base, List<Backup> backups) throws IOException {
    Path logs = ContinuousBackup.logs(folder);
    List<LogFile> files = Files.isDirectory(logs) ? LogFile.in(logs) : List.of();
    boolean[] isReached = {false};
    LogFile file = fileWith(files, base.last().position());
    Path last = base.path();
    try (LogReplay replay = new LogReplay(store, upTo)) {
      while (file != null && !isReached[0]) {
        last = file.path();
        LogFile.End unused =
            file.read(
                entry -> {
                  if (entry.position().index() <= replay.position().index()) {
                    return isBefore(entry.position(), replay.position());
                  }
                  isReached[0] = !replay.add(entry);
                  return !isReached[0];
                });
        file = next(files, file, replay.position());
      }
      replay.finish();
    }
    if (!isReached[0] && store.lastCommitTs() != upTo) {
      checkEnd(last, files, backups);
      checkMoment(last);
    }
  }

  /* The last one that begins at or before the position. */
  private static @Nullable LogFile fileWith(List<LogFile> files, LogPosition position) {
    LogFile found = null;
    for (LogFile file : files) {
      found = isBefore(file.begin(), position) ? file : found;
    }
    return found;
  }

  /*
   * Or the same. Both numbers rise along a log. A folder may hold the log of an old group beside that of
   * the one that was restored from it, whose terms are higher: neither lies before the other.
   */
  private static boolean isBefore(LogPosition one, LogPosition other) {
    return one.index() <= other.index() && one.term() <= other.term();
  }

  private static @Nullable LogFile next(List<LogFile> files, LogFile file, LogPosition end) {
    for (LogFile each : files) {
      if (each.begin().equals(end) && !each.equals(file)) {
        return each;
      }
    }
    return null;
  }

  private static boolean isLater(LogPosition one, LogPosition end) {
    return !one.equals(end) && isBefore(end, one);
  }

  private void checkMoment(Path last) {
    if (isWhole) {
      throw new StoreCorruptException(
          last
              + " ends at "
              + Backup.time(store.lastCommitTs())
              + ", before "
              + Backup.time(upTo)
              + ", the moment of all groups that is restored: its end was cut off or lost. Choose an"
              + " earlier moment",
          null);
    }
  }

  /* The end of a log is the newest state only if nothing is known to come later. */
  private void checkEnd(Path last, List<LogFile> files, List<Backup> backups) {
    LogPosition end = store.appliedPosition();
    Path later = null;
    for (LogFile file : files) {
      later = later == null && isLater(file.begin(), end) ? file.path() : later;
    }
    for (Backup backup : backups) {
      later = later == null && isLater(backup.last().position(), end) ? backup.path() : later;
    }
    if (later != null) {
      throw new StoreCorruptException(
          last
              + " ends at "
              + Backup.time(store.lastCommitTs())
              + " (commit "
              + store.lastCommitTs()
              + "), and "
              + later
              + " begins later: the commits in between are not in the backups. Choose a time up to"
              + " the end of the first, or from the beginning of the second on",
          null);
    }
  }
}
