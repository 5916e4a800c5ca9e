// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.PartReads;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Part;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The bytes of large values in backups: each backup has a directory with the parts that its store
 * refers to, named by their hashes.
 */
public final class BackupParts {

  private static final String DIRECTORY = "parts";

  /** How much longer it rests than it works, because writes go on meanwhile. */
  private static final int PAUSES = 4;

  private static final int SHOWN_KEYS = 20;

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

  /** Gives the bytes of a part, or none if no replica has them; the taker compares them. */
  interface Source {
    InputStream open(Part part) throws IOException;
  }

  /** The parts that a store refers to. */
  static Set<Part> wanted(StoredRecords records) {
    Set<Part> wanted = new LinkedHashSet<>();
    records.forEachState(
        PartReads.records(), (key, value) -> PartReads.part(key, value).ifPresent(wanted::add));
    return wanted;
  }

  /** The parts that an entry of the log refers to. */
  static Set<Part> wanted(LogReplay.Entry entry) {
    ByteString command = entry.command();
    return command == null ? Set.of() : new LinkedHashSet<>(Commands.parts(command));
  }

  /**
   * Adds parts to a directory, which is made if it is needed; durable on return. A part that the
   * folder has unchanged becomes a link to it.
   *
   * @return those that neither the folder nor a replica has
   */
  static Set<Part> add(
      Set<Part> wanted, Source source, Path folder, Path directory, Cancellation cancel)
      throws IOException {
    Set<Part> lost = new LinkedHashSet<>();
    if (wanted.isEmpty()) {
      return lost;
    }
    List<Path> earlier = in(folder);
    DurableFiles.create(directory);
    for (Part part : wanted) {
      if (cancel.isCancelled()) {
        throw new CancelledException("a backup was broken off");
      }
      Path file = directory.resolve(part.sha256());
      if (find(part, List.of(directory)).isEmpty() && !isLinked(part, earlier, file)) {
        long begin = System.nanoTime();
        Optional<byte[]> content = fetch(part, source);
        if (content.isEmpty()) {
          content = find(part, earlier);
        }
        if (content.isEmpty()) {
          lost.add(part);
        } else {
          DurableFiles.replace(file, content.get());
        }
        LockSupport.parkNanos(PAUSES * (System.nanoTime() - begin));
      }
    }
    DurableFiles.sync(directory);
    return lost;
  }

  /** The bytes of a part; empty if no replica has them. */
  static Optional<byte[]> fetch(Part part, Source source) throws IOException {
    try (InputStream in = source.open(part)) {
      byte[] content = in.readNBytes(part.length());
      if (content.length == 0) {
        return Optional.empty();
      } else if (!Part.of(ByteBuffer.wrap(content)).equals(part)) {
        throw new IOException("the part " + part.sha256() + " of a large value arrived damaged");
      }
      return Optional.of(content);
    }
  }

  /* Not every file system has links; without them each backup holds all of its parts. */
  private static boolean isLinked(Part part, List<Path> earlier, Path link) {
    try {
      for (Path directory : earlier) {
        if (find(part, List.of(directory)).isPresent()) {
          Files.createLink(link, directory.resolve(part.sha256()));
          return true;
        }
      }
      return false;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  /** Names the keys whose large values a backup lacks, for a message. */
  public static String lacking(List<byte[]> keys) {
    return "lacks large values whose bytes were on no replica, of the keys " + shown(keys);
  }

  /** The first of these keys, for a message. */
  public static String shown(List<byte[]> keys) {
    return keys.stream().limit(SHOWN_KEYS).map(BackupParts::shown).collect(Collectors.joining(", "))
        + (keys.size() > SHOWN_KEYS ? " and " + (keys.size() - SHOWN_KEYS) + " more" : "");
  }

  private static String shown(byte[] key) {
    String text = new String(key, ISO_8859_1);
    return text.matches("[ -~]*") ? '"' + text + '"' : HexFormat.of().formatHex(key);
  }

  /** The directories with parts of a backup, or of a folder of backups of one group or of all. */
  public static List<Path> in(Path folder) throws IOException {
    List<Path> found = new ArrayList<>(List.of(directory(folder)));
    for (Path group : Moment.areIn(folder) ? Moments.folders(folder) : List.<Path>of()) {
      found.addAll(in(group));
    }
    for (Path backup : CheckpointExport.copies(folder)) {
      found.add(0, directory(backup)); // the newest first
    }
    for (LogFile log : LogFile.in(folder)) {
      found.add(directory(log));
    }
    found.removeIf(directory -> !Files.isDirectory(directory));
    return found;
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

  /** As {@link #find}; StoreCorruptException names a part that was cut, changed or lost. */
  static byte[] read(Part part, List<Path> directories) throws IOException {
    return find(part, directories).orElseThrow(() -> missing(part, directories));
  }

  static StoreCorruptException missing(Part part, List<Path> directories) {
    return new StoreCorruptException(
        directories.stream()
            .map(directory -> directory.resolve(part.sha256()))
            .filter(Files::exists)
            .findFirst()
            .map(file -> file + " is damaged: its bytes are not those that its name says")
            .orElse("the part " + part.sha256() + " of a large value is missing in " + directories),
        null);
  }
}
