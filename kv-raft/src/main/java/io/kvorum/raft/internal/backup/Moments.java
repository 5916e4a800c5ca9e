// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The moments that a folder of all groups notes. The package specifies the bytes. One thread. */
final class Moments {

  private static final String HEAD = "kvorum-moments 1\n";
  private static final String NO_GROUPS = "-";
  private static final int STEP_BYTES = 4096;
  private static final Pattern LINE =
      Pattern.compile("(\\S+ (\\d{1,18}) (\\d{1,18}) (\\S+) )(\\S+)");

  private final Path folder;
  private final List<RestorePoint> all = new ArrayList<>();

  /** Each damage, by the number of sound moments before it. */
  private final SortedMap<Integer, String> damage = new TreeMap<>();

  private String omitted = "";

  /** Reads them. The note comes first: a writer replaces it last. */
  Moments(Path folder) throws IOException {
    this.folder = folder;
    List<Newest> noted = List.of();
    String noteDamage = null;
    try {
      noted = note(folder).read(Newest::decode);
    } catch (StoreCorruptException e) {
      noteDamage = e.getMessage();
    }
    Path file = file(folder);
    parse(Files.exists(file) ? Files.readString(file, ISO_8859_1) : "");
    if (noteDamage != null) {
      damage.putIfAbsent(all.size(), noteDamage);
    }
    for (Newest newest : noted) {
      omitted = newest.omitted();
      if (all.stream().allMatch(moment -> moment.ts() < newest.ts())) {
        damage.putIfAbsent(
            all.size(), file + " was cut or lost: it went up to " + CommitTimes.time(newest.ts()));
      }
    }
  }

  private void parse(String text) {
    int wholeBytes = text.lastIndexOf('\n') + 1; // in a line without an end its writer was stopped
    List<String> lines = text.substring(0, wholeBytes).lines().toList();
    for (int i = text.startsWith(HEAD) ? 1 : 0; i < lines.size(); i++) {
      Matcher line = LINE.matcher(lines.get(i));
      if (line.matches() && line.group(5).equals(NoteFile.checksum(line.group(1)))) {
        all.add(
            new RestorePoint(
                Long.parseLong(line.group(2)),
                Long.parseLong(line.group(3)),
                new TreeSet<>(
                    line.group(4).equals(NO_GROUPS)
                        ? List.of()
                        : List.of(line.group(4).split(",")))));
      } else {
        damage.putIfAbsent(all.size(), file(folder) + " was changed in line " + (i + 1));
      }
    }
  }

  static Path file(Path folder) {
    return folder.resolve("MOMENTS");
  }

  static NoteFile note(Path folder) {
    return new NoteFile(folder.resolve("NEWEST"), "kvorum-newest 1");
  }

  /** The timestamp of the last moment that was noted; 0 if there is none. */
  static long newestTimestamp(Path folder) throws IOException {
    return note(folder).read(Newest::decode).stream().mapToLong(Newest::ts).max().orElse(0);
  }

  /** The folders of backups of the groups, as far as they are there. */
  static List<Path> folders(Path folder) throws IOException {
    return Stream.concat(
            Stream.of(RestorePoint.ofFirst(folder)),
            DurableFiles.list(folder.resolve("groups")).stream())
        .filter(Files::isDirectory)
        .toList();
  }

  /** Whether a folder of all groups has backups from the time before its store had routes. */
  static boolean hasEarlierBackups(Path folder) throws IOException {
    return !CheckpointExport.copies(folder).isEmpty();
  }

  /** The sound ones, the oldest first. */
  List<RestorePoint> all() {
    return all;
  }

  Collection<String> damage() {
    return damage.values();
  }

  /** The names of the groups without routes at the newest moment, with commas between them. */
  String omitted() {
    return omitted;
  }

  /** See {@link RestorePoint#newest}. */
  RestorePoint newest(long upTo) {
    int count = all.size();
    while (count > 0 && all.get(count - 1).ts() > upTo) {
      count--;
    }
    boolean isExact =
        count > 0 && CommitTimes.time(all.get(count - 1).ts()).equals(CommitTimes.time(upTo));
    if (damage.containsKey(count) && !isExact) {
      throw new StoreCorruptException(
          damage.get(count) + ". kv check prints the times that can be restored", null);
    } else if (all.isEmpty()) {
      throw new InvalidArgumentException("no moment of all groups is kept in " + folder + " yet");
    } else if (count == 0) {
      throw new InvalidArgumentException(
          "the oldest moment of all groups that is kept in "
              + folder
              + " is "
              + CommitTimes.time(all.get(0).ts())
              + "; an earlier one cannot be restored");
    }
    return all.get(count - 1);
  }

  /** Adds a moment, durably on return. */
  static void add(Path folder, RestorePoint moment, SortedSet<String> omitted, Ticker ticker)
      throws IOException {
    try (BackupStorage.Lock lock = Folders.awaitLock(folder, ticker)) {
      refuseLaterFormat(folder);
      long end = wholeBytes(file(folder));
      ByteBuffer rest = ByteBuffer.wrap(((end == 0 ? HEAD : "") + line(moment)).getBytes(US_ASCII));
      BackupStorage storage = BackupStorage.of(folder);
      try (BackupStorage.Appender file = storage.append(file(folder), end)) {
        file.add(rest);
        file.sync();
      }
      storage.sync(folder);
      note(folder).write(List.of(moment.ts() + " " + String.join(",", omitted)));
    }
  }

  private static void refuseLaterFormat(Path folder) throws IOException {
    try {
      List<Newest> unused = note(folder).read(Newest::decode);
    } catch (StoreCorruptException e) {
      // A damaged note is replaced.
    }
  }

  /* Up to the end of the last line. The file grows by the minute, so it is read from its end. */
  private static long wholeBytes(Path file) throws IOException {
    if (!Files.exists(file)) {
      return 0;
    }
    try (SeekableByteChannel channel = Files.newByteChannel(file)) {
      InputStream in = Channels.newInputStream(channel);
      for (long end = channel.size(); end > 0; end -= STEP_BYTES) {
        long start = Math.max(0, end - STEP_BYTES);
        channel.position(start);
        int last = new String(in.readNBytes((int) (end - start)), ISO_8859_1).lastIndexOf('\n');
        if (last >= 0) {
          return start + last + 1;
        }
      }
      return 0;
    }
  }

  /** Keeps only some of the moments, durably on return. */
  static void retain(Path folder, Predicate<RestorePoint> stays, Ticker ticker) throws IOException {
    try (BackupStorage.Lock lock = Folders.awaitLock(folder, ticker)) {
      String lines =
          new Moments(folder)
              .all.stream().filter(stays).map(Moments::line).collect(Collectors.joining());
      BackupStorage.of(folder).replace(file(folder), (HEAD + lines).getBytes(US_ASCII));
    }
  }

  private static String line(RestorePoint moment) {
    String content =
        CommitTimes.time(moment.ts())
            + " "
            + moment.ts()
            + " "
            + moment.firstTs()
            + " "
            + (moment.groups().isEmpty() ? NO_GROUPS : String.join(",", moment.groups()))
            + " ";
    return content + NoteFile.checksum(content) + "\n";
  }

  private record Newest(long ts, String omitted) {

    static Newest decode(String line) {
      String[] words = NoteFile.words(line, 2);
      return new Newest(Long.parseLong(words[0]), words[1]);
    }
  }
}
