// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.routes;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.Routes;
import io.kvorum.raft.internal.client.OneRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/**
 * One version of the catalog: which group holds which keys, which groups held them before, and
 * which ranges are to be moved. Groups are numbered in the order in which they came, and keep their
 * ordinal when they are retired, so that the ids of writes name them for good. Immutable.
 */
public final class RouteTable {

  private static final byte[] FIRST_KEY = {};

  /**
   * A range that goes up to the next range.
   *
   * @param since from which timestamp on the group holds it; 0: as far back as reads can go
   */
  record Held(byte[] start, int group, long since) {}

  /**
   * A range that a group held up to a timestamp. Older reads still go there.
   *
   * @param until when the next group took it
   */
  record Former(KeyRange keys, int group, long until) {}

  /**
   * Keys that are wanted in a group.
   *
   * @param number the version of the catalog that was the first to say so
   */
  public record Wanted(KeyRange keys, int to, long number) {}

  /**
   * An attempt to move some of the wanted keys. It is under way, or was broken off and has an
   * unknown end.
   *
   * @param number the version of the catalog with which this attempt began
   */
  public record Piece(KeyRange keys, int from, int to, long number) {}

  /**
   * Keys that one group can be asked for.
   *
   * @param isFormer whether it holds them no longer
   */
  public record Part(KeyRange keys, String group, boolean isFormer) {}

  private final long version;
  private final Routes first;
  private final List<String> groups;
  private final List<Held> held;
  private final List<Former> formers;
  private final List<Wanted> wanted;
  private final List<Piece> pieces;
  private final String problem;
  private final List<byte[]> splits;
  private final GroupNotes notes;
  private final List<String> active;
  private final Routes routes;
  private final long lastChange;

  /**
   * @param first the initial routes
   * @param held the first range begins at the empty key; rising
   * @param problem why the last attempt to move something has failed; empty: it has not
   * @param splits keys at which a range begins, even if the range before is of the same group;
   *     rising
   * @throws IllegalArgumentException if the parts do not fit together; no such table is ever stored
   */
  RouteTable(
      long version,
      Routes first,
      List<String> groups,
      List<Held> held,
      List<Former> formers,
      List<Wanted> wanted,
      List<Piece> pieces,
      String problem,
      List<byte[]> splits,
      GroupNotes notes) {
    this.version = version;
    this.first = first;
    this.groups = List.copyOf(groups);
    this.held = List.copyOf(held);
    this.formers = List.copyOf(formers);
    this.wanted = List.copyOf(wanted);
    this.pieces = List.copyOf(pieces);
    this.problem = problem;
    this.splits = List.copyOf(splits);
    this.notes = notes;
    this.active = groups.stream().filter(group -> !notes.retired().contains(group)).toList();
    this.routes = routes(held, groups);
    check(active.containsAll(routes.groups()), "a retired group holds keys");
    for (int i = 0; i < splits.size(); i++) {
      checkRises(i == 0 ? FIRST_KEY : splits.get(i - 1), splits.get(i));
    }
    formers.forEach(former -> checkGroup(former.group(), groups));
    wanted.forEach(one -> checkGroup(one.to(), groups));
    for (Piece piece : pieces) {
      checkGroup(piece.from(), groups);
      checkGroup(piece.to(), groups);
    }
    this.lastChange = held.stream().mapToLong(Held::since).max().orElse(0);
  }

  /**
   * The routes in which these ranges follow each other.
   *
   * @throws IllegalArgumentException if the ranges do not fit together
   */
  public static Routes routes(List<Held> held, List<String> groups) {
    Set<String> names = new HashSet<>();
    for (String group : groups) {
      check(names.add(group), "group " + group + " is listed twice");
    }
    check(!held.isEmpty(), "it holds no range");
    byte[] last = held.get(0).start();
    check(last.length == 0, "the first range begins at " + hex(last));
    checkGroup(held.get(0).group(), groups);
    Routes all = Routes.all(groups.get(held.get(0).group()));
    for (Held one : held.subList(1, held.size())) {
      checkRises(last, one.start());
      checkGroup(one.group(), groups);
      all = all.from(one.start(), groups.get(one.group()));
      last = one.start();
    }
    return all;
  }

  private static void checkRises(byte[] last, byte[] border) {
    check(
        Arrays.compareUnsigned(last, border) < 0,
        "range boundary " + hex(border) + " is not greater than " + hex(last));
  }

  private static void checkGroup(int group, List<String> groups) {
    check(
        group >= 0 && group < groups.size(),
        "it refers to group number " + group + ", but has only " + groups.size() + " groups");
  }

  private static void check(boolean isSound, String fault) {
    if (!isSound) {
      throw new IllegalArgumentException("the route catalog is corrupt: " + fault);
    }
  }

  private static String hex(byte[] key) {
    return HexFormat.of().formatHex(key);
  }

  public static RouteTable first(Routes routes) {
    List<String> groups = List.copyOf(routes.groups());
    List<Held> held = new ArrayList<>();
    for (Routes.Part part : routes.parts(KeyRange.all())) {
      held.add(new Held(start(part.range()), groups.indexOf(part.group()), 0));
    }
    return new RouteTable(
        0, routes, groups, held, List.of(), List.of(), List.of(), "", List.of(), GroupNotes.NONE);
  }

  /** The version; 1 or more once the table is stored. */
  public long version() {
    return version;
  }

  public Routes first() {
    return first;
  }

  /** The groups that are not retired. */
  public List<String> groups() {
    return active;
  }

  /** All groups that there ever were, by their ordinals. */
  public List<String> names() {
    return groups;
  }

  public boolean isRetired(String group) {
    return notes.retired().contains(group);
  }

  /** The name of the group with an ordinal. */
  public String nameOf(int ordinal) {
    return groups.get(ordinal);
  }

  /** The ordinal of a group; -1 if it has none. */
  public int ordinalOf(String group) {
    return groups.indexOf(group);
  }

  List<Held> held() {
    return held;
  }

  List<Former> formers() {
    return formers;
  }

  public List<Wanted> wanted() {
    return wanted;
  }

  public List<Piece> pieces() {
    return pieces;
  }

  public String problem() {
    return problem;
  }

  public List<byte[]> splits() {
    return splits;
  }

  public GroupNotes notes() {
    return notes;
  }

  /** Whether the first group of the nodes is one of the groups. That never changes. */
  public boolean hasFirst() {
    return notes.shardedAt() != 0;
  }

  /** The groups without the first group. */
  public List<String> additionalGroups() {
    return groups().stream().filter(group -> !group.equals(OneRange.FIRST)).toList();
  }

  /** Which group holds which keys now. */
  public Routes routes() {
    return routes;
  }

  // ---- reading -------------------------------------------------------------------------------

  /** The groups that hold a range now, in the order of their keys. */
  public List<Part> parts(KeyRange range) {
    return routes.parts(range).stream()
        .map(part -> new Part(part.range(), part.group(), false))
        .toList();
  }

  /** All ranges as users see them. Calls go by {@link #parts}, so a split costs them nothing. */
  public List<Part> ranges() {
    NavigableSet<byte[]> borders = sorted(splits);
    return parts(KeyRange.all()).stream()
        .flatMap(part ->
            cut(part.keys(), borders).stream().map(keys -> new Part(keys, part.group(), false)))
        .toList();
  }

  /** Whether all keys were in the groups that hold them now. */
  public boolean isUnchangedSince(long ts) {
    return lastChange <= ts;
  }

  /**
   * The groups that can read a range at a timestamp.
   *
   * @throws ReadTimestampCompactedException if none can any more
   */
  public List<Part> parts(KeyRange range, long ts) {
    if (isUnchangedSince(ts) || range.isEmpty()) {
      return parts(range);
    }
    List<Part> parts = new ArrayList<>();
    for (KeyRange segment : segments(range)) {
      Part next = partAt(segment, ts);
      Part last = parts.isEmpty() ? null : parts.get(parts.size() - 1);
      if (last != null && last.group().equals(next.group()) && last.isFormer() == next.isFormer()) {
        KeyRange both = KeyRange.of(last.keys().start(), next.keys().end());
        parts.set(parts.size() - 1, new Part(both, last.group(), last.isFormer()));
      } else {
        parts.add(next);
      }
    }
    return parts;
  }

  private Part partAt(KeyRange segment, long ts) {
    Held now = heldAt(start(segment));
    if (now.since() <= ts) {
      return new Part(segment, groups.get(now.group()), false);
    }
    return formers.stream()
        .filter(former -> former.until() > ts && former.keys().contains(start(segment)))
        .min(Comparator.comparingLong(Former::until))
        .map(former -> new Part(segment, holder(former, ts), true))
        .orElseThrow(() -> new ReadTimestampCompactedException(ts, now.since()));
  }

  /* The old versions of a retired group are gone with it. */
  private String holder(Former former, long ts) {
    String group = groups.get(former.group());
    if (isRetired(group)) {
      throw new ReadTimestampCompactedException(ts, former.until());
    }
    return group;
  }

  /** Since when a group holds all keys of a range that one group holds now. */
  public long since(KeyRange range) {
    return segments(range).stream()
        .mapToLong(segment -> heldAt(start(segment)).since())
        .max()
        .orElse(0);
  }

  /**
   * The groups that may know commits of a range above a timestamp, each with the timestamp after
   * which its share begins.
   *
   * @throws ReadTimestampCompactedException if one of them is not known any more
   */
  public SortedMap<String, Long> writersAfter(KeyRange range, long ts) {
    SortedMap<String, Long> found = new TreeMap<>();
    if (isUnchangedSince(ts) || range.isEmpty()) {
      parts(range).forEach(part -> found.put(part.group(), ts));
      return found;
    }
    List<Former> later =
        formers.stream()
            .filter(former -> former.until() > ts)
            .sorted(Comparator.comparingLong(Former::until))
            .toList();
    for (KeyRange segment : segments(range)) {
      long from = ts;
      for (Former former : later) {
        if (former.keys().contains(start(segment))) {
          found.merge(holder(former, ts), from, Math::min);
          from = former.until();
        }
      }
      Held now = heldAt(start(segment));
      if (now.since() > from) {
        throw new ReadTimestampCompactedException(ts, now.since());
      }
      found.merge(groups.get(now.group()), from, Math::min);
    }
    return found;
  }

  /** Whether some keys of a range may be in another group than the group that this table names. */
  public boolean isOnTheWay(KeyRange range) {
    return pieces.stream().anyMatch(piece -> !piece.keys().intersection(range).isEmpty());
  }

  private Held heldAt(byte[] key) {
    Held found = held.get(0);
    for (Held one : held) {
      if (Arrays.compareUnsigned(one.start(), key) <= 0) {
        found = one;
      }
    }
    return found;
  }

  /* The range, cut wherever anything changes. */
  private List<KeyRange> segments(KeyRange range) {
    NavigableSet<byte[]> borders = sorted(held.stream().map(Held::start).toList());
    for (Former former : formers) {
      borders.add(start(former.keys()));
      byte[] end = former.keys().end();
      if (end != null) {
        borders.add(end);
      }
    }
    return cut(KeyRange.of(start(range), range.end()), borders);
  }

  private static NavigableSet<byte[]> sorted(List<byte[]> keys) {
    NavigableSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
    sorted.addAll(keys);
    return sorted;
  }

  private static List<KeyRange> cut(KeyRange range, NavigableSet<byte[]> borders) {
    List<KeyRange> segments = new ArrayList<>();
    byte[] from = range.start();
    for (byte[] border : borders.tailSet(start(range), false)) {
      if (range.contains(border)) {
        segments.add(KeyRange.of(from, border));
        from = border;
      }
    }
    segments.add(KeyRange.of(from, range.end()));
    return segments;
  }

  private static byte[] start(KeyRange range) {
    byte[] start = range.start();
    return start == null ? FIRST_KEY : start;
  }

  // ---- changing ------------------------------------------------------------------------------

  /** This table with other notes. */
  public RouteTable noting(GroupNotes next) {
    return new RouteTable(
        version, first, groups, held, formers, wanted, pieces, problem, splits, next);
  }

  /** This table with one more group, which holds nothing yet. */
  public RouteTable withGroup(String name) {
    List<String> more = new ArrayList<>(groups);
    more.add(name);
    return new RouteTable(
        version, first, more, held, formers, wanted, pieces, problem, splits, notes);
  }

  /** This table with a range that begins at a key; unchanged if the key is a split already. */
  public RouteTable splitAt(byte[] key) {
    NavigableSet<byte[]> all = sorted(splits);
    return all.add(key)
        ? new RouteTable(
            version, first, groups, held, formers, wanted, pieces, problem, List.copyOf(all), notes)
        : this;
  }

  /**
   * This table with a wish, which takes the place of earlier wishes, and of splits, at the same
   * keys.
   */
  public RouteTable wanting(KeyRange keys, int to) {
    List<Wanted> all = new ArrayList<>();
    for (Wanted one : wanted) {
      without(one.keys(), keys).forEach(rest -> all.add(new Wanted(rest, one.to(), one.number())));
    }
    all.add(new Wanted(keys, to, version + 1));
    List<byte[]> others = splits.stream().filter(split -> !keys.contains(split)).toList();
    return new RouteTable(
        version, first, groups, held, formers, all, pieces, problem, others, notes);
  }

  /** This table without a wish, which has come true. */
  public RouteTable without(Wanted done) {
    List<Wanted> rest = new ArrayList<>(wanted);
    rest.remove(done);
    String left = rest.isEmpty() ? "" : problem;
    return new RouteTable(version, first, groups, held, formers, rest, pieces, left, splits, notes);
  }

  /** This table after an attempt has failed; unchanged if the problem is noted already. */
  public RouteTable failing(String why) {
    return why.equals(problem) || (wanted.isEmpty() && pieces.isEmpty())
        ? this
        : new RouteTable(version, first, groups, held, formers, wanted, pieces, why, splits, notes);
  }

  /** The attempt that the next version of the catalog would begin. */
  public Piece attempt(KeyRange keys, int from, int to) {
    return new Piece(keys, from, to, version + 1);
  }

  /** This table with an attempt, which takes the place of an earlier attempt for the same keys. */
  public RouteTable moving(Piece piece) {
    List<Piece> all = new ArrayList<>(besides(piece));
    all.add(piece);
    return new RouteTable(
        version, first, groups, held, formers, wanted, all, problem, splits, notes);
  }

  /** This table after a piece has stayed where it was. */
  public RouteTable resting(Piece piece) {
    return new RouteTable(
        version, first, groups, held, formers, wanted, besides(piece), problem, splits, notes);
  }

  private List<Piece> besides(Piece piece) {
    return pieces.stream().filter(other -> !other.keys().equals(piece.keys())).toList();
  }

  /**
   * This table after a piece was moved.
   *
   * @param since when the piece was taken
   * @param oldest the lowest timestamp at which a group can be read
   */
  public RouteTable moved(Piece done, long since, IntToLongFunction oldest) {
    List<Held> all = new ArrayList<>();
    for (KeyRange segment : segments(KeyRange.all())) {
      for (KeyRange rest : without(segment, done.keys())) {
        Held before = heldAt(start(rest));
        all.add(new Held(start(rest), before.group(), before.since()));
      }
    }
    all.add(new Held(start(done.keys()), done.to(), since));
    all.sort((one, other) -> Arrays.compareUnsigned(one.start(), other.start()));
    List<Held> joined = new ArrayList<>();
    for (Held one : all) {
      long from = one.since() <= oldest.applyAsLong(one.group()) ? 0 : one.since();
      Held last = joined.isEmpty() ? null : joined.get(joined.size() - 1);
      if (last == null || last.group() != one.group() || last.since() != from) {
        joined.add(new Held(one.start(), one.group(), from));
      }
    }
    List<Former> before = new ArrayList<>(formers);
    before.add(new Former(done.keys(), done.from(), since));
    Routes now = routes(joined, groups);
    List<Former> readable =
        before.stream().filter(former -> isNeeded(former, before, now, oldest)).toList();
    String left = wanted.size() > 1 ? problem : ""; // it may be that of another wish
    return new RouteTable(
        version, first, groups, joined, readable, wanted, besides(done), left, splits, notes);
  }

  /*
   * Without its entry, calls for the time of a former holder go to a later holder, which lacks the
   * keys of that time. So the entry stays until the later holders refuse that time, too.
   */
  private boolean isNeeded(Former former, List<Former> all, Routes now, IntToLongFunction oldest) {
    IntPredicate answers =
        group -> !isRetired(groups.get(group)) && oldest.applyAsLong(group) < former.until();
    return answers.test(former.group())
        || now.parts(former.keys()).stream()
            .anyMatch(part -> answers.test(groups.indexOf(part.group())))
        || all.stream()
            .anyMatch(next ->
                next.until() > former.until()
                    && answers.test(next.group())
                    && !next.keys().intersection(former.keys()).isEmpty());
  }

  /** The remainder of a range without another range. */
  public static List<KeyRange> without(KeyRange range, KeyRange other) {
    List<KeyRange> rest = new ArrayList<>();
    byte[] start = other.start();
    byte[] end = other.end();
    if (start != null) {
      rest.add(range.intersection(new KeyRange(null, start)));
    }
    if (end != null) {
      rest.add(range.intersection(KeyRange.from(end)));
    }
    rest.removeIf(KeyRange::isEmpty);
    return rest;
  }
}
