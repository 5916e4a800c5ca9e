// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.PartReads;
import io.kvorum.fsm.wire.Part;
import io.kvorum.store.DurableFiles;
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
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The bytes of large values in backups: each backup has a directory with the parts that its store
 * refers to, named by their hashes.
 */
public final class BackupParts {

  private static final String DIRECTORY = "parts";

  /** How much longer it rests than it works, because writes go on meanwhile. */
  private static final int PAUSES = 4;

  private static final Pattern PATH = Pattern.compile(DIRECTORY + "/([0-9a-f]{64})\\.([0-9]{1,9})");

  private BackupParts() {}

  /** How a part is asked for among the files of a checkpoint, which has none of them itself. */
  static String path(Part part) {
    return DIRECTORY + "/" + part.sha256() + "." + part.length();
  }

  /** The part that is asked for by this path; empty if it is that of a file. */
  static Optional<Part> part(String path) {
    Matcher matcher = PATH.matcher(path);
    return matcher.matches()
        ? Optional.of(new Part(matcher.group(1), Integer.parseInt(matcher.group(2))))
        : Optional.empty();
  }

  /** Gives the bytes of a part; the taker compares them. */
  interface Source {
    InputStream open(Part part) throws IOException;
  }

  /** The parts that the store in these files refers to. */
  static Set<Part> wanted(Path database) {
    Set<Part> wanted = new LinkedHashSet<>();
    try (StoredRecords records = StoredRecords.openDatabase(database)) {
      records.forEachState(
          PartReads.records(), (key, value) -> PartReads.part(key, value).ifPresent(wanted::add));
    }
    return wanted;
  }

  /**
   * Adds what a backup needs that is being written; durable on return. A part that an earlier
   * backup of the folder has becomes a link to it.
   *
   * @param database the complete store in the new backup
   */
  static void add(Source source, Path folder, Path database, Cancellation cancel)
      throws IOException {
    Set<Part> wanted = wanted(database);
    if (!wanted.isEmpty()) {
      add(wanted, source, in(folder), database.resolveSibling(DIRECTORY), cancel);
    }
  }

  /**
   * Adds parts to a directory, which is made if it is missing; durable on return.
   *
   * @param earlier directories where some of them may be
   */
  static void add(
      Set<Part> wanted, Source source, List<Path> earlier, Path directory, Cancellation cancel)
      throws IOException {
    DurableFiles.create(directory);
    for (Part part : wanted) {
      Path file = directory.resolve(part.sha256());
      if (!Files.exists(file) && !isLinked(part, earlier, file)) {
        long begin = System.nanoTime();
        byte[] content;
        try (InputStream in = source.open(part)) {
          content = in.readNBytes(part.length());
        }
        check(part, content, file);
        DurableFiles.replace(file, content);
        if (cancel.isCancelled()) {
          throw new CancelledException("a backup was broken off");
        }
        LockSupport.parkNanos(PAUSES * (System.nanoTime() - begin));
      }
    }
    DurableFiles.sync(directory);
  }

  /* Not every file system has links; without them each backup holds all of its parts. */
  private static boolean isLinked(Part part, List<Path> earlier, Path link) {
    for (Path directory : earlier) {
      Path same = directory.resolve(part.sha256());
      try {
        if (Files.exists(same) && Files.size(same) == part.length()) {
          Files.createLink(link, same);
          return true;
        }
      } catch (IOException | UnsupportedOperationException e) {
        return false;
      }
    }
    return false;
  }

  /** The directories with parts of a backup, or of a folder of backups of one group or of all. */
  public static List<Path> in(Path folder) throws IOException {
    List<Path> found = new ArrayList<>(List.of(directory(folder)));
    for (Path group : Moment.areIn(folder) ? Moment.foldersIn(folder) : List.<Path>of()) {
      found.addAll(in(group));
    }
    for (Path backup : CheckpointExport.copies(folder)) {
      found.add(0, directory(backup)); // the newest first
    }
    Path logs = ContinuousBackup.logs(folder);
    for (LogFile log : Files.isDirectory(logs) ? LogFile.in(logs) : List.<LogFile>of()) {
      found.add(directory(log));
    }
    found.removeIf(directory -> !Files.isDirectory(directory));
    return found;
  }

  /**
   * Reads the parts that the store of a backup refers to.
   *
   * @throws StoreCorruptException naming the first that was cut, changed or lost
   */
  static void check(Path backup, Path database) throws IOException {
    for (Part part : wanted(database)) {
      byte[] unused = read(part, List.of(directory(backup)));
    }
  }

  /** Where a backup has its parts; missing if there are none. */
  static Path directory(Path backup) {
    return backup.resolve(DIRECTORY);
  }

  /** Where the parts are that the commits in a log file refer to; missing if there are none. */
  static Path directory(LogFile log) {
    return log.path().resolveSibling(log.path().getFileName() + "." + DIRECTORY);
  }

  /** The bytes of a part, from the first directory that has them unchanged. */
  public static Optional<byte[]> find(Part part, List<Path> directories) throws IOException {
    for (Path directory : directories) {
      Path file = directory.resolve(part.sha256());
      if (Files.exists(file) && Files.size(file) == part.length()) {
        byte[] content = Files.readAllBytes(file);
        if (Part.of(ByteBuffer.wrap(content)).equals(part)) {
          return Optional.of(content);
        }
      }
    }
    return Optional.empty();
  }

  /** The bytes of a part, from the first directory that has it. */
  static byte[] read(Part part, List<Path> directories) throws IOException {
    for (Path directory : directories) {
      Path file = directory.resolve(part.sha256());
      if (Files.exists(file)) {
        byte[] content = Files.readAllBytes(file);
        check(part, content, file);
        return content;
      }
    }
    throw new StoreCorruptException(
        "the part " + part.sha256() + " of a large value is missing in " + directories, null);
  }

  private static void check(Part part, byte[] content, Path file) {
    if (content.length != part.length() || !Part.of(ByteBuffer.wrap(content)).equals(part)) {
      throw new StoreCorruptException(
          file + " is damaged: its bytes are not those that its name says", null);
    }
  }
}
