// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.restore;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.SnapshotFormatException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.BackupStream;
import io.kvorum.raft.internal.backup.format.BlobIndex;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.Scratch;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.blob.LocalBlobs;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills an empty store from a backup, and a directory with the blobs that the store refers to.
 *
 * @param blobs gets the bytes of large values that are kept beside the log
 * @param scratch a name for a folder on the store's disk, which is gone after each call. The store
 *     links the table files that it installs, so it gets copies there: damage to its files must not
 *     reach the backup
 */
public record Restore(CheckpointableStore store, LocalBlobs blobs, Path scratch) {

  private static final Logger LOG = LoggerFactory.getLogger(Restore.class);

  /**
   * The first group of a store.
   *
   * @param point names the additional groups; null if the source has none
   */
  public record First(Commit last, @Nullable RestorePoint point) {}

  /** How a restore treats the end of the archived commits, if that comes before the wanted time. */
  private enum End {
    /** It is an error: another group may have the rest of a transaction. */
    REFUSED,
    /** It is the wanted state, unless the folder knows of later commits. */
    OF_ALL_COMMITS,
    /** As {@link #OF_ALL_COMMITS}, or the start of a gap in a sound folder. */
    OF_A_RUN
  }

  /** Fills the store with the first group of any source. Otherwise as {@link #fill}. */
  public First fillFirst(Path source, long upTo) throws IOException {
    if (!RestorePoint.restoresAll(source, upTo)) {
      return new First(fill(source, upTo), null);
    }
    RestorePoints points = new RestorePoints(source);
    RestorePoint point = points.at(upTo);
    Path first = RestorePoint.ofFirst(source);
    if (!point.behind().isEmpty()) {
      LOG.warn("the restored groups {} may lack acknowledged writes", point.behind());
    }
    if (!point.isInOneGroup()) {
      Commit last = fillOneOfAll(first, point.firstTs());
      return new First(new Commit(point.ts(), last.position()), point);
    }
    Commit last = fromFolder(first, upTo, End.OF_ALL_COMMITS);
    if (Sharding.hasRoutedGroups(store)) { // and they have no restore point yet
      point = points.newest(upTo);
      RestorePlan plan = new RestorePlan(first);
      RestorePlan.Walk walk =
          plan.walk(
              plan.base(point.firstTs(), any -> {}).orElseThrow(() -> noBase(plan)),
              (file, entry) -> true);
      long alone = point.inOneGroupUntil(walk.routeChanges(), walk.end().timestamp());
      last = fromFolder(first, alone, End.OF_A_RUN);
    }
    return new First(last, point);
  }

  /**
   * Fills the store of an additional group of a restore point.
   *
   * @param source the folder of all groups
   * @param upTo the wanted time, which a group without routes comes as close to as it can
   */
  public Commit fillAdditional(Path source, String group, RestorePoint point, long upTo) {
    Path own = RestorePoint.of(source, group);
    if (point.apart().contains(group)) {
      Commit last = fromFolder(own, upTo, End.OF_A_RUN);
      // Keys that have moved in since the restore point are restored in their former group.
      return last.timestamp() > point.ts() && StateReads.held(store).holdings().isPresent()
          ? fromFolder(own, point.ts(), End.OF_A_RUN)
          : last;
    }
    return new Commit(point.ts(), fillOneOfAll(own, point.ts()).position());
  }

  /**
   * Fills the store.
   *
   * @param source a group's folder, one backup of it, or a file with a backup stream
   * @param upTo the last commit timestamp that is wanted; {@link MvccStore#LATEST} for everything.
   *     Only a folder has more than one moment
   * @return the last commit that the store holds now
   * @throws InvalidArgumentException if there is no backup, or no backup that is old enough
   * @throws StoreCorruptException if a file was cut, changed or lost, naming it; or if the commits
   *     before the wanted commit are not in the folder
   */
  public Commit fill(Path source, long upTo) {
    boolean isFolder = Files.isDirectory(source) && !BackupManifest.isBackup(source);
    if (!isFolder && upTo != MvccStore.LATEST) {
      throw new InvalidArgumentException(
          source
              + " is a single backup; to restore to another point in time, specify the backup"
              + " folder instead");
    }
    if (isFolder) {
      return fromFolder(source, upTo, End.OF_ALL_COMMITS);
    } else if (Files.isDirectory(source)) {
      BackupManifest backup = BackupManifest.read(source);
      try (Scratch copy = new Scratch(scratch)) {
        backup.copyStore(scratch);
        store.installCheckpoint(scratch);
      }
      fillBlobs(source, backup);
    } else {
      stream(source);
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
  public Commit fillOneOfAll(Path source, long moment) {
    return fromFolder(source, moment, End.REFUSED);
  }

  /**
   * The backups of one additional group.
   *
   * @param source a folder of all groups, or any source of {@link #fill}
   * @param first the lineage of the first group of the store that is to get the group
   * @throws InvalidArgumentException if there are none, or the folder is of another store
   */
  public static Path ofGroup(Path source, String group, Lineage first) throws IOException {
    Path own = source;
    if (RestorePoint.areIn(source)) {
      UUID root = HistoryName.of(first).root();
      if (new RestorePlan(RestorePoint.ofFirst(source))
          .backups().stream()
              .map(BackupManifest::history)
              .anyMatch(history -> !history.isNone() && !history.root().equals(root))) {
        throw new InvalidArgumentException(source + " holds the backups of another store");
      }
      own = RestorePoint.of(source, group);
    }
    if (!Files.exists(own)) {
      throw new InvalidArgumentException("there is no backup of group " + group + " in " + source);
    }
    return own;
  }

  private Commit fromFolder(Path folder, long upTo, End end) {
    return Folders.despitePruning(folder, () -> replay(folder, upTo, end), any -> true);
  }

  private Commit replay(Path folder, long upTo, End end) throws IOException {
    RestorePlan plan = new RestorePlan(folder);
    BackupManifest base;
    try (Scratch copy = new Scratch(scratch)) {
      base = plan.base(upTo, backup -> backup.copyStore(scratch)).orElseThrow(() -> noBase(plan));
      store.installCheckpoint(scratch);
    }
    RestorePlan.Walk walk;
    try (LogReplay replay = new LogReplay(store, upTo)) {
      walk = plan.walk(base, (file, entry) -> replay.add(entry));
      replay.finish();
    }
    if (!walk.isStopped() && store.lastCommitTs() != upTo) {
      Optional<String> missing =
          end == End.REFUSED ? Optional.of(beforeMoment(walk, upTo)) : gapBefore(walk, upTo);
      boolean isSound = walk.damage().isEmpty() && plan.damaged().isEmpty();
      if (missing.isPresent() && end == End.OF_A_RUN && isSound && upTo != MvccStore.LATEST) {
        LOG.warn("a restored group is behind: {}", missing.get());
      } else if (missing.isPresent()) {
        throw refusal(plan, missing.get());
      }
    }
    fillBlobs(folder, base);
    plan.damaged()
        .values()
        .forEach(damage -> LOG.warn("the restore skipped a damaged backup: {}", damage));
    return new Commit(store.lastCommitTs(), store.appliedPosition());
  }

  private static String beforeMoment(RestorePlan.Walk walk, long moment) {
    return walk.damage().orElse(walk.ends())
        + "; the restore point is "
        + CommitTimes.describe(moment);
  }

  /* The end of a span restores by timestamp, and by time: the last tick of a millisecond. */
  private static Optional<String> gapBefore(RestorePlan.Walk walk, long upTo) {
    long end = walk.end().timestamp();
    boolean isInSpan = upTo <= end || CommitTimes.names(upTo, end);
    return isInSpan ? Optional.empty() : walk.gap();
  }

  private static RuntimeException noBase(RestorePlan plan) {
    if (!plan.damaged().isEmpty()) {
      return refusal(
          plan, "no intact backup in " + plan.folder() + " is old enough for the requested time");
    } else if (plan.backups().isEmpty()) {
      return new InvalidArgumentException("there is no backup in " + plan.folder());
    }
    return new InvalidArgumentException(
        "the oldest backup in "
            + plan.folder()
            + " is from "
            + plan.backups().get(0).backup().time()
            + "; an earlier time cannot be restored");
  }

  private static StoreCorruptException refusal(RestorePlan plan, String why) {
    List<String> reasons = new ArrayList<>(plan.damaged().values());
    reasons.add(why);
    return new StoreCorruptException(
        String.join("; ", reasons) + ". Run 'kv check' to list the times that can be restored",
        null);
  }

  private void fillBlobs(Path source, BackupManifest base) {
    Set<Blob> wanted = new LinkedHashSet<>();
    long _ = BlobReads.visit(store, wanted::add);
    Set<Blob> lost = new HashSet<>();
    try (Stage stage = Stage.ofBlobs("restoring", wanted)) {
      BlobIndex index = new BlobIndex(source, true);
      for (Blob blob : wanted) {
        List<Path> directories = index.directories(blob);
        Optional<byte[]> content = BackupBlobs.find(blob, directories);
        if (content.isPresent()) {
          blobs.store(blob, ByteBuffer.wrap(content.get()));
        } else if (base.lostBlobs().contains(blob.sha256())) {
          lost.add(blob);
        } else {
          throw BackupBlobs.missing(blob, directories.isEmpty() ? List.of(source) : directories);
        }
        stage.advance(blob.length());
      }
    } catch (IOException e) {
      throw Folders.unreadable(source, e);
    }
    if (!lost.isEmpty()) {
      LOG.warn("the restored store {}", BackupBlobs.lacking(BlobReads.keys(store, lost)));
    }
  }

  private void stream(Path file) {
    try (Stage stage = Stage.begin("restoring", "bytes", Files.size(file));
        InputStream in =
            new BufferedInputStream(stage.counting(Files.newInputStream(file)), 1 << 16)) {
      BackupStream.read(in, store, blobs);
    } catch (SnapshotFormatException e) {
      throw new StoreCorruptException(
          "the backup " + file + " cannot be restored: " + e.getMessage() + "; use another backup",
          e);
    } catch (IOException e) {
      throw new KvException("the backup cannot be read: " + DiskError.reason(e), e);
    }
  }
}
