// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The restore points that a folder of all groups records. The parent package specifies the bytes.
 * One thread.
 */
public final class RestorePoints {

  private static final int PAGE_LINES = 30;
  private static final String HEAD = "kvorum-moments 1\n";
  private static final String NO_GROUPS = "-";
  private static final Pattern LINE =
      Pattern.compile(
          "(?<content>[^/ ]+(/(?<apart>[^/ ]+)/(?<behind>[^/ ]+))?"
              + " (?<ts>\\d{1,18}) (?<first>\\d{1,18}) (?<groups>\\S+) )(?<crc>\\S+)");

  private final Path folder;
  private final List<RestorePoint> all = new ArrayList<>();

  /** Each damage, by the number of sound restore points before it. */
  private final SortedMap<Integer, String> damage = new TreeMap<>();

  /** The pages, the oldest first, each with the number of restore points up to its end. */
  private final Map<Path, Integer> pages = new LinkedHashMap<>();

  private String omitted = "";

  /** Reads them. The note comes first: a writer replaces it last. */
  public RestorePoints(Path folder) throws IOException {
    this.folder = folder;
    List<Newest> noted = List.of();
    String noteDamage = null;
    try {
      noted = note(folder).read(Newest::decode);
    } catch (StoreCorruptException e) {
      noteDamage = e.getMessage();
    }
    Path file = file(folder);
    String last = NoteFile.text(file).orElse(""); // before the pages, to which its lines may move
    Set<RestorePoint> seen = new HashSet<>();
    List<Path> listed = pagesIn(folder);
    try (BackupStorage.Reader reader = BackupStorage.of(folder).reader()) {
      for (Path page : listed) {
        try (InputStream in = reader.open(page, listed.stream().skip(pages.size() + 1L))) {
          parse(page, new String(in.readAllBytes(), ISO_8859_1), seen);
        } catch (NoSuchFileException e) {
          all.clear(); // it was pruned meanwhile, after all earlier ones
          damage.clear();
          pages.replaceAll((earlier, end) -> 0);
        }
        pages.put(page, all.size());
      }
    }
    parse(file, last, seen);
    if (noteDamage != null) {
      damage.putIfAbsent(all.size(), noteDamage);
    }
    for (Newest newest : noted) {
      omitted = newest.omitted();
      if (all.stream().allMatch(point -> point.ts() < newest.ts())) {
        damage.putIfAbsent(
            all.size(),
            file
                + " was truncated or lost: it had restore points up to "
                + CommitTimes.time(newest.ts()));
      }
    }
  }

  static Path pages(Path folder) {
    return folder.resolve("earlier-moments");
  }

  private static List<Path> pagesIn(Path folder) throws IOException {
    return DurableFiles.list(pages(folder)).stream()
        .filter(page -> String.valueOf(page.getFileName()).matches("\\d{19}"))
        .toList();
  }

  /* Each file begins with a restore point of the one before, so a lost page shows. */
  private void parse(Path file, String text, Set<RestorePoint> seen) {
    boolean mustRepeat = !all.isEmpty();
    int wholeBytes = text.lastIndexOf('\n') + 1; // in a line without an end its writer was stopped
    List<String> lines = text.substring(0, wholeBytes).lines().toList();
    for (int i = text.startsWith(HEAD) ? 1 : 0; i < lines.size(); i++) {
      Matcher line = LINE.matcher(lines.get(i));
      if (line.matches() && line.group("crc").equals(NoteFile.checksum(line.group("content")))) {
        RestorePoint point =
            new RestorePoint(
                Long.parseLong(line.group("ts")),
                Long.parseLong(line.group("first")),
                names(line.group("groups")),
                names(line.group("apart")),
                names(line.group("behind")));
        boolean isNew = seen.add(point);
        if (!all.isEmpty() && all.getLast().ts() == point.ts()) {
          all.set(all.size() - 1, point);
        } else if (isNew) {
          if (mustRepeat) {
            damage.putIfAbsent(
                all.size(), "the restore points before those in " + file + " are lost");
          }
          all.add(point);
        }
        mustRepeat = false;
      } else {
        damage.putIfAbsent(all.size(), file + " was changed in line " + (i + 1));
      }
    }
  }

  private static Set<String> names(@Nullable String text) {
    return text == null || text.equals(NO_GROUPS) ? Set.of() : Set.of(text.split(",", -1));
  }

  private static String text(Set<String> names) {
    return names.isEmpty() ? NO_GROUPS : String.join(",", names);
  }

  public static Path file(Path folder) {
    return folder.resolve("MOMENTS");
  }

  public static NoteFile note(Path folder) {
    return new NoteFile(folder.resolve("NEWEST"), "kvorum-newest 1");
  }

  /** The timestamp of the last restore point that was recorded; 0 if there is none. */
  public static long newestTimestamp(Path folder) throws IOException {
    return note(folder).read(Newest::decode).stream().mapToLong(Newest::ts).max().orElse(0);
  }

  /** The newest sound restore point. */
  public static Optional<RestorePoint> last(Path folder) throws IOException {
    return RestorePoint.areIn(folder)
        ? new RestorePoints(folder).all.stream().reduce((earlier, later) -> later)
        : Optional.empty();
  }

  /** Whether a point is still the {@link #last} one, by the short note alone. */
  public static boolean isNewest(Path folder, RestorePoint point) throws IOException {
    try {
      return newestTimestamp(folder) == point.ts();
    } catch (StoreCorruptException e) {
      return false;
    }
  }

  /** Whether the newest state of a folder is in backups at its top. */
  public static boolean isOfOldLayout(Path folder) throws IOException {
    return hasEarlierBackups(folder) && (!RestorePoint.areIn(folder) || areSetAside(folder));
  }

  /** Where the newest state of a group is. */
  public static Path current(Path folder, String group) throws IOException {
    return group.equals(RestorePoint.FIRST) && isOfOldLayout(folder)
        ? folder
        : RestorePoint.of(folder, group);
  }

  /**
   * Whether a release up to 0.11 has given the folder back to the backups at its top, and the
   * folder has got no restore point since.
   */
  public static boolean areSetAside(Path folder) throws IOException {
    List<Long> noted =
        new NoteFile(folder.resolve("UNSHARDED"), "kvorum-unsharded 1").read(Long::valueOf);
    return !noted.isEmpty() && newestTimestamp(folder) <= noted.get(0);
  }

  /** The folders of backups of the groups, as far as they are there. */
  public static List<Path> folders(Path folder) throws IOException {
    return Stream.concat(
            Stream.of(RestorePoint.ofFirst(folder)),
            DurableFiles.list(folder.resolve("groups")).stream())
        .filter(Files::isDirectory)
        .toList();
  }

  /** Whether a folder has backups of the old layout, at its top. */
  public static boolean hasEarlierBackups(Path folder) throws IOException {
    return !BackupListing.backups(folder).isEmpty();
  }

  /** The sound ones, the oldest first. */
  public List<RestorePoint> all() {
    return all;
  }

  public Collection<String> damage() {
    return damage.values();
  }

  /** The writer's groups that the newest restore point leaves out, with commas between them. */
  public String omitted() {
    return omitted;
  }

  /**
   * The restore point that names the groups of a time. A first group without others needs no
   * restore point before that time.
   */
  public RestorePoint at(long upTo) {
    boolean isAlone =
        !all.isEmpty() && all.getFirst().equals(RestorePoint.alone(all.getFirst().ts()));
    return newest(isAlone ? Math.max(upTo, all.getFirst().ts()) : upTo);
  }

  /**
   * The newest restore point at or before a timestamp.
   *
   * @throws InvalidArgumentException if there is none
   * @throws StoreCorruptException if the file that lists the restore points was changed
   */
  public RestorePoint newest(long upTo) {
    int count = all.size();
    while (count > 0 && all.get(count - 1).ts() > upTo) {
      count--;
    }
    boolean isExact =
        count > 0 && CommitTimes.time(all.get(count - 1).ts()).equals(CommitTimes.time(upTo));
    if (damage.containsKey(count) && !isExact) {
      throw new StoreCorruptException(
          damage.get(count) + ". Run 'kv check' to list the times that can be restored", null);
    } else if (all.isEmpty()) {
      throw new InvalidArgumentException(folder + " contains no restore point yet");
    } else if (count == 0) {
      throw new InvalidArgumentException(
          "the oldest restore point in "
              + folder
              + " is "
              + CommitTimes.time(all.get(0).ts())
              + "; an earlier time cannot be restored");
    }
    return all.get(count - 1);
  }

  /** Adds a restore point, durably on return. */
  public static void add(Path folder, RestorePoint point, SortedSet<String> omitted, Ticker ticker)
      throws IOException {
    try (BackupStorage.Lock lock = BackupStorage.awaitLock(folder, ticker)) {
      boolean _ = isNewest(folder, point); // refuses a later format; a damaged note is replaced
      addLine(folder, point);
      note(folder).write(List.of(point.ts() + " " + String.join(",", omitted)));
    }
  }

  /* The file is replaced as a whole, so its older lines move to a page. */
  private static void addLine(Path folder, RestorePoint point) throws IOException {
    BackupStorage storage = BackupStorage.of(folder);
    String found = NoteFile.text(file(folder)).orElse("");
    String text = found.contains("\n") ? found.substring(0, found.lastIndexOf('\n') + 1) : HEAD;
    Path page = pages(folder).resolve(String.format(Locale.ROOT, "%019d", point.ts()));
    if (text.lines().count() > PAGE_LINES && !Files.exists(page)) { // timestamps may repeat
      storage.create(pages(folder));
      storage.replace(page, text.getBytes(ISO_8859_1));
      text = HEAD + text.substring(text.lastIndexOf('\n', text.length() - 2) + 1);
    }
    storage.replace(file(folder), (text + line(point)).getBytes(ISO_8859_1));
  }

  /**
   * Drops the restore points that need not stay, durably on return. A page goes only as a whole.
   */
  public static void retain(Path folder, Predicate<RestorePoint> stays, Ticker ticker)
      throws IOException {
    try (BackupStorage.Lock lock = BackupStorage.awaitLock(folder, ticker)) {
      RestorePoints restorePoints = new RestorePoints(folder);
      long given = restorePoints.all.stream().takeWhile(stays.negate()).count();
      for (Map.Entry<Path, Integer> page : restorePoints.pages.entrySet()) {
        if (page.getValue() > given) {
          return;
        }
        BackupStorage.of(folder).deleteFiles(List.of(page.getKey()));
      }
      String lines =
          restorePoints.all.stream()
              .filter(stays)
              .map(RestorePoints::line)
              .collect(Collectors.joining());
      BackupStorage.of(folder).replace(file(folder), (HEAD + lines).getBytes(US_ASCII));
    }
  }

  private static String line(RestorePoint point) {
    String content =
        CommitTimes.time(point.ts())
            + (point.apart().isEmpty() && point.behind().isEmpty()
                ? ""
                : "/" + text(point.apart()) + "/" + text(point.behind()))
            + " "
            + point.ts()
            + " "
            + point.firstTs()
            + " "
            + text(point.groups())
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
