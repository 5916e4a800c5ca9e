// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.Cancellation;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.raft.internal.group.blob.KeyList;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The bytes of large values in backups: each backup has a directory with the blobs that its store
 * refers to, named by their hashes.
 */
public final class BackupBlobs {

  public static final String DIRECTORY = "parts";

  /** The ratio of pause to work in a copy to a disk, whose fsyncs delay those of the log. */
  private static final int PAUSES = 4;

  private static final Pattern PATH = Pattern.compile(DIRECTORY + "/([0-9a-f]{64})\\.([0-9]{1,9})");

  private BackupBlobs() {}

  /**
   * The path by which a blob is requested along with a checkpoint's files. A checkpoint itself
   * contains no blobs.
   */
  public static String path(Blob blob) {
    return DIRECTORY + "/" + blob.sha256() + "." + blob.length();
  }

  /** The blob that this path requests; empty if the path names an ordinary file. */
  public static Optional<Blob> blob(String path) {
    Matcher matcher = PATH.matcher(path);
    return matcher.matches()
        ? Optional.of(new Blob(matcher.group(1), Integer.parseInt(matcher.group(2))))
        : Optional.empty();
  }

  /** Gives the bytes of a blob, or none if no replica has them; the caller verifies them. */
  public interface Source {
    InputStream open(Blob blob) throws IOException;
  }

  /** The blobs that a store refers to. */
  public static Set<Blob> wanted(StoredRecords records) {
    Set<Blob> wanted = new LinkedHashSet<>();
    records.forEachState(
        BlobReads.records(), (key, value) -> BlobReads.blob(key, value).ifPresent(wanted::add));
    return wanted;
  }

  /** The blobs that an entry of the log refers to. */
  public static Set<Blob> wanted(LogReplay.Entry entry) {
    ByteString command = entry.command();
    return command == null ? Set.of() : new LinkedHashSet<>(Commands.parts(command));
  }

  /**
   * Adds blobs to a directory, which is made if it is needed; durable on return. A blob that the
   * folder has unchanged is shared with the existing file.
   *
   * @return the blobs that neither the folder nor a replica has
   */
  public static Set<Blob> add(
      Set<Blob> wanted,
      Source source,
      BlobIndex folder,
      Path directory,
      Cancellation cancel,
      Ticker ticker)
      throws IOException {
    Set<Blob> lost = new LinkedHashSet<>();
    if (wanted.isEmpty()) {
      return lost;
    }
    BackupStorage storage = BackupStorage.of(directory);
    storage.create(directory);
    try (Stage stage = Stage.ofBlobs("copying", wanted)) {
      for (Blob blob : wanted) {
        Stage.checkNotCancelled(cancel);
        Path file = directory.resolve(blob.sha256());
        List<Path> earlier = folder.directories(blob);
        if (!storage.holds(file, blob.length(), blob.sha256()) && !isShared(blob, earlier, file)) {
          long begin = ticker.nanos();
          Optional<byte[]> content = fetch(blob, source);
          if (content.isEmpty()) {
            content = find(blob, earlier);
          }
          if (content.isEmpty()) {
            lost.add(blob);
          } else {
            storage.replace(file, content.get());
          }
          if (!BackupStorage.isBucket(directory)) {
            ticker.park(PAUSES * (ticker.nanos() - begin));
          }
        }
        stage.advance(blob.length());
      }
    }
    storage.sync(directory);
    return lost;
  }

  /** The bytes of a blob; empty if no replica has them. */
  private static Optional<byte[]> fetch(Blob blob, Source source) throws IOException {
    try (InputStream in = source.open(blob)) {
      byte[] content = in.readNBytes(blob.length());
      if (content.length == 0) {
        return Optional.empty();
      } else if (!Blob.of(ByteBuffer.wrap(content)).equals(blob)) {
        throw new IOException("blob " + blob.sha256() + " of a large value was damaged in transit");
      }
      return Optional.of(content);
    }
  }

  private static boolean isShared(Blob blob, List<Path> earlier, Path copy) throws IOException {
    for (Path directory : earlier) {
      Path file = directory.resolve(blob.sha256());
      if (BackupStorage.of(copy).share(file, copy, blob.length(), blob.sha256())) {
        return true;
      }
    }
    return false;
  }

  /** Names the keys whose large values a backup lacks, for a message. */
  public static String lacking(List<byte[]> keys) {
    return "is incomplete: it lacks some large values that could not be found on any replica."
        + " Affected keys: "
        + KeyList.shown(keys);
  }

  /** The directories with blobs of a backup, or of a folder of backups of one group or of all. */
  public static List<Path> in(Path folder) throws IOException {
    List<Path> found = new ArrayList<>(List.of(directory(folder)));
    for (Path group :
        RestorePoint.areIn(folder) ? RestorePoints.folders(folder) : List.<Path>of()) {
      found.addAll(in(group));
    }
    for (Path backup : BackupListing.backups(folder)) {
      found.add(0, directory(backup)); // the newest first
    }
    for (LogFile log : new LogListing(folder)) {
      found.add(directory(log));
    }
    found.removeIf(directory -> !Files.isDirectory(directory));
    return found;
  }

  /** Where a backup has its blobs; missing if there are none. */
  public static Path directory(Path backup) {
    return backup.resolve(DIRECTORY);
  }

  /** Where the blobs are that the commits in a log file refer to; missing if there are none. */
  public static Path directory(LogFile log) {
    return log.path().resolveSibling(log.path().getFileName() + "." + DIRECTORY);
  }

  /** Where a log file has these blobs. */
  public static List<Path> files(LogFile log, Set<Blob> blobs) {
    return blobs.stream().map(blob -> directory(log).resolve(blob.sha256())).toList();
  }

  /** The bytes of a blob, from the first directory that has an intact copy. */
  public static Optional<byte[]> find(Blob blob, List<Path> directories) throws IOException {
    UnavailableException denied = null;
    for (Path directory : directories) {
      Path file = directory.resolve(blob.sha256());
      try {
        if (Files.exists(file) && Files.size(file) == blob.length()) {
          byte[] content = Files.readAllBytes(file);
          if (Blob.of(ByteBuffer.wrap(content)).equals(blob)) {
            return Optional.of(content);
          }
        }
      } catch (UnavailableException e) {
        if (!ObjectStorage.isDenied(e)) {
          throw e;
        }
        denied = e;
      }
    }
    if (denied != null) {
      throw denied;
    }
    return Optional.empty();
  }

  /** As {@link #find}; StoreCorruptException names a blob that was cut, changed or lost. */
  public static byte[] read(Blob blob, List<Path> directories) throws IOException {
    return find(blob, directories).orElseThrow(() -> missing(blob, directories));
  }

  public static StoreCorruptException missing(Blob blob, List<Path> directories) {
    return new StoreCorruptException(
        directories.stream()
            .map(directory -> directory.resolve(blob.sha256()))
            .filter(Files::exists)
            .findFirst()
            .map(file -> file + " is damaged: its SHA-256 does not match its file name")
            .orElse("blob " + blob.sha256() + " of a large value is missing from " + directories),
        null);
  }
}
