// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.codec.ComponentLayout;
import io.kvorum.api.internal.codec.KeyFormat;
import io.kvorum.api.internal.codec.OrderedCodec;
import io.kvorum.api.internal.codec.RecordCodec;
import io.kvorum.api.internal.range.KeyMerge;
import io.kvorum.api.internal.range.KeySource;
import io.kvorum.api.internal.range.Position;
import io.kvorum.api.internal.range.Ranges;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a {@link KvListing} covers: one range, or after {@link #underAny} a range for each
 * prefix. The position of an entry is its key in the first case, and a {@link Position} in the
 * second. Immutable.
 *
 * @param index if set, the keys are those of this index, and not those of the map
 * @param scope the range without {@link #underAny} and bounds. A page token belongs to this range
 * @param branches ascending; exactly one unless the selection is merged
 * @param after of a merged selection: it begins behind this position
 */
public record KeySelection(
    KeyFormat<?> format,
    @Nullable ListingIndex index,
    KeyRange scope,
    List<Branch> branches,
    Given given,
    @Nullable Position after) {

  /** All prefixes together, with their overhead, so that one request can name their ranges. */
  private static final int MAX_PREFIX_BYTES = 4 << 20;

  private static final int PREFIX_OVERHEAD = 8;

  /** A letter, a mark that belongs to one, or a digit. */
  private static final Pattern WORD_CHARACTER = Pattern.compile("[\\p{L}\\p{M}\\p{Nd}]");

  /** A replica compares each awaited range with each unapplied entry. More become one range. */
  private static final int MAX_AWAITED_RANGES = 1_000;

  /** The prefix of the map or index with the given components, and the selected keys under it. */
  record Branch(byte[] prefix, KeyRange range) {}

  /**
   * What the calls so far have said.
   *
   * @param components how many the prefixes have
   * @param nulls the components whose bytes do not tell whether they are null, and whether they
   *     must be. Only the end of a record key tells null from ""
   * @param mayRepeat whether several branches may lead to one row
   */
  record Given(
      int components,
      Map<Integer, Boolean> nulls,
      boolean isMerged,
      boolean mayRepeat,
      boolean isBounded) {
    static final Given NOTHING = new Given(0, Map.of(), false, false, false);
  }

  public static KeySelection of(KeyFormat<?> format, KeyRange scope) {
    return new KeySelection(
        format, null, scope, List.of(new Branch(format.prefix(), scope)), Given.NOTHING, null);
  }

  public static KeySelection of(KeyFormat<?> format, ListingIndex index) {
    byte[] prefix = index.prefix();
    KeyRange scope = KeyRange.prefix(prefix);
    return new KeySelection(
        format, index, scope, List.of(new Branch(prefix, scope)), Given.NOTHING, null);
  }

  // ---- narrowing -----------------------------------------------------------------------------

  public KeySelection under(@Nullable Object[] components) {
    checkGiven(components);
    checkHasPrefixes("under");
    if (!hasComponents()) {
      return under(List.of(separated(components)), given);
    }
    byte[] encoded = encode(components, false);
    Map<Integer, Boolean> nulls = new HashMap<>(given.nulls);
    if (index == null) {
      for (int i = 0, at = 0; i < components.length; i++) {
        int end = records().layoutOf(given.components + i).end(encoded, at);
        if (records().mayBeNull(given.components + i, Arrays.copyOfRange(encoded, at, end))) {
          nulls.put(given.components + i, components[i] == null);
        }
        at = end;
      }
    }
    return under(
        List.of(encoded),
        new Given(
            given.components + components.length, nulls, given.isMerged, given.mayRepeat, false));
  }

  public KeySelection underAny(Collection<?> values) {
    Preconditions.notNull(values, "values");
    checkHasPrefixes("underAny");
    List<byte[]> tails = new ArrayList<>(values.size());
    Set<Boolean> lowest = new HashSet<>();
    for (Object value : values) {
      @Nullable Object[] one = {value};
      byte[] encoded = hasComponents() ? encode(one, false) : separated(one);
      tails.add(encoded);
      if (mayBeNull(encoded)) {
        lowest.add(value == null);
      }
    }
    tails.sort(Arrays::compareUnsigned);
    Map<Integer, Boolean> nulls = new HashMap<>(given.nulls);
    if (lowest.size() == 1) {
      nulls.put(given.components, lowest.contains(true));
    }
    boolean repeats =
        index != null && index.elementComponent() == given.components && tails.size() > 1;
    if (repeats && requireNonNull(index).isUnique() && tails.get(0)[0] == 0) {
      throw new InvalidArgumentException(
          "underAny() cannot merge null with other elements of a unique index; list it with under()");
    }
    return under(
        tails, new Given(given.components + 1, nulls, true, given.mayRepeat || repeats, false));
  }

  /* A key without components has nothing but a separator to tell "ann" from "anna". */
  private byte[] separated(@Nullable Object[] components) {
    byte[] key = wholeKey(format, components);
    String text = new String(format.withoutPrefix(key), UTF_8);
    if (!text.isEmpty()
        && WORD_CHARACTER
            .matcher(Character.toString(text.codePointBefore(text.length())))
            .matches()) {
      throw new InvalidArgumentException(
          "under() and underAny() take the beginning of these keys, and one that ends with a letter"
              + " or a digit would select longer names too. End it with a separator, as in"
              + " \"ann/\", or call startingWith() if you want those names");
    }
    return key;
  }

  /** The keys whose whole text, or whose next component, begins with a text or with bytes. */
  public KeySelection startingWith(Object beginning) {
    Preconditions.notNull(beginning, "beginning");
    @Nullable Object[] one = {beginning};
    UnaryOperator<byte[]> start;
    if (hasComponents()) {
      byte[] whole = encode(one, false);
      byte[] open = Arrays.copyOf(whole, whole.length - 2); // without the mark of its end
      start = prefix -> KeyFormat.concat(prefix, open);
    } else if (isTextOrBytes()) {
      byte[] key = wholeKey(format, one);
      start = prefix -> key;
    } else {
      throw new InvalidArgumentException(
          "startingWith() needs keys encoded with Codec.ofRecord, utf8 or bytes");
    }
    return narrowed(
        branch -> branch.range.intersection(KeyRange.prefix(start.apply(branch.prefix))));
  }

  /** The keys whose next component has these bytes, and is null. */
  KeySelection underNull(byte[] component) {
    Map<Integer, Boolean> nulls = new HashMap<>(given.nulls);
    nulls.put(given.components, true);
    return under(
        List.of(component),
        new Given(given.components + 1, nulls, given.isMerged, false, given.isBounded));
  }

  /* The tails ascend. For a key without components, they are whole prefixes. */
  private KeySelection under(List<byte[]> tails, Given next) {
    List<Branch> longer = new ArrayList<>();
    long bytes = 0;
    for (Branch branch : branches) {
      KeyRange last = null;
      for (byte[] tail : tails) {
        byte[] prefix = hasComponents() ? KeyFormat.concat(branch.prefix, tail) : tail;
        if (last == null || !last.contains(prefix)) {
          last = KeyRange.prefix(prefix);
          longer.add(new Branch(prefix, branch.range.intersection(last)));
          bytes += prefix.length + PREFIX_OVERHEAD;
        }
        if (next.isMerged && bytes > MAX_PREFIX_BYTES) {
          throw new InvalidArgumentException(
              "underAny() has too many values: their key prefixes can take at most "
                  + MAX_PREFIX_BYTES
                  + " bytes together; use filter() instead");
        }
      }
    }
    return new KeySelection(
        format, index, next.isMerged ? scope : longer.get(0).range, longer, next, after);
  }

  private void checkHasPrefixes(String call) {
    if (given.isBounded) {
      throw new InvalidArgumentException(
          call + "() must be called before from() and to(), and before startingWith()");
    } else if (hasComponents()) {
      return;
    } else if (!isTextOrBytes()) {
      throw new InvalidArgumentException(
          call
              + "() needs keys encoded with Codec.ofRecord, utf8 or bytes; use from()"
              + " and to() for other keys");
    } else if (given.isMerged) {
      throw new InvalidArgumentException(
          call + "() cannot follow underAny(), because these keys have no further component");
    }
  }

  public KeySelection from(@Nullable Object[] components) {
    return bounded(components, false);
  }

  public KeySelection to(@Nullable Object[] components) {
    return bounded(components, true);
  }

  private KeySelection bounded(@Nullable Object[] components, boolean isUpper) {
    checkGiven(components);
    for (Object component : components) {
      Object value = component instanceof Optional<?> optional ? optional.orElse(null) : component;
      if (value instanceof Enum<?> constant) {
        throw new InvalidArgumentException(
            constant.name()
                + " cannot be a range bound: in keys, enum constants sort by name, not in their"
                + " declared order. Select one constant with under(), or use a number instead"
                + " of the enum");
      }
    }

    if (index == null && (!hasComponents() || records().isInstance(components[0]))) {
      return beyond(boundsAt(wholeKey(format, components)), isUpper);
    }
    byte[] encoded = encode(components, true);
    return beyond(prefix -> KeyFormat.concat(prefix, encoded), isUpper);
  }

  /* For each prefix, the first key that the listing does not show before this one. */
  private UnaryOperator<byte[]> boundsAt(byte[] key) {
    int length = given.isMerged ? prefixLengthOf(key) : -1;
    if (length < 0) {
      return prefix -> key;
    }
    byte[] suffix = Arrays.copyOfRange(key, length, key.length);
    return prefix -> {
      byte[] tied = KeyFormat.concat(prefix, suffix);
      return Arrays.compareUnsigned(tied, key) < 0 ? Ranges.behind(tied, false) : tied;
    };
  }

  /* Negative for a text under none of the prefixes, which has no place in their merge. */
  private int prefixLengthOf(byte[] key) {
    if (!hasComponents()) {
      Branch branch = branchOf(key);
      return branch == null ? -1 : branch.prefix.length;
    }
    int length = format.prefix().length;
    for (int i = 0; i < given.components; i++) {
      length = records().layoutOf(i).end(key, length);
    }
    return length;
  }

  /* The branch whose prefix a key has. */
  private @Nullable Branch branchOf(byte[] key) {
    int found =
        Collections.binarySearch(
            branches,
            new Branch(key, scope),
            (one, other) -> Arrays.compareUnsigned(one.prefix, other.prefix));
    int floor = found >= 0 ? found : -found - 2;
    if (floor < 0) {
      return null;
    }
    byte[] prefix = branches.get(floor).prefix;
    boolean hasPrefix =
        key.length >= prefix.length
            && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    return hasPrefix ? branches.get(floor) : null;
  }

  /** See {@link Ranges#beyond}. */
  KeySelection beyond(byte[] bound, boolean reverse) {
    return beyond(prefix -> bound, reverse);
  }

  /** As {@link #beyond(byte[], boolean)}, with a bound for each prefix. */
  KeySelection beyond(UnaryOperator<byte[]> bound, boolean reverse) {
    return narrowed(branch -> Ranges.beyond(branch.range, bound.apply(branch.prefix), reverse));
  }

  private KeySelection narrowed(Function<Branch, KeyRange> range) {
    List<Branch> rest = new ArrayList<>(branches.size());
    for (Branch branch : branches) {
      rest.add(new Branch(branch.prefix, range.apply(branch)));
    }
    Given bounded = new Given(given.components, given.nulls, given.isMerged, given.mayRepeat, true);
    return new KeySelection(format, index, scope, rest, bounded, after);
  }

  /** The entries that a scan reaches after a position. */
  KeySelection behind(byte[] position, boolean reverse) {
    return given.isMerged
        ? new KeySelection(format, index, scope, branches, given, Position.of(position))
        : beyond(Ranges.behind(position, reverse), reverse);
  }

  /** Without the position behind which a merge begins. */
  KeySelection fromItsStart() {
    return new KeySelection(format, index, scope, branches, given, null);
  }

  /** Selections of at most so many ranges each, which together have all keys. */
  List<KeySelection> split(int ranges) {
    List<KeySelection> parts = new ArrayList<>();
    for (int from = 0, to; from < branches.size(); from = to) {
      to = from + Math.min(ranges, branches.size() - from);
      parts.add(new KeySelection(format, index, scope, branches.subList(from, to), given, after));
    }
    return parts;
  }

  KeySelection only(byte[] key) {
    return new KeySelection(
        format, index, scope, List.of(new Branch(key, KeyRange.only(key))), Given.NOTHING, null);
  }

  KeySelection nothing() {
    return beyond(prefix -> prefix, true);
  }

  // ---- reading -------------------------------------------------------------------------------

  public boolean isMerged() {
    return given.isMerged;
  }

  /** The smallest range that has all keys. */
  public KeyRange range() {
    if (branches.isEmpty()) {
      return KeyRange.of(format.prefix(), format.prefix());
    }
    KeyRange first = branches.get(0).range;
    return branches.size() == 1
        ? first
        : KeyRange.of(first.start(), branches.get(branches.size() - 1).range.end());
  }

  /** All that a listing reads, with the rows and the state of its index. */
  KeyRange readScope() {
    return index == null ? range() : index.scope();
  }

  /** The ranges whose newest state a read of the keys needs, with the state of their index. */
  List<KeyRange> awaited() {
    List<KeyRange> awaited = branches.size() > MAX_AWAITED_RANGES ? new ArrayList<>() : ranges();
    if (awaited.isEmpty()) {
      awaited.add(range());
    }
    if (index != null) {
      awaited.add(KeyRange.only(index.schemaKey()));
    }
    return awaited;
  }

  /** The ranges that are not empty. */
  List<KeyRange> ranges() {
    List<KeyRange> ranges = new ArrayList<>(branches.size());
    for (Branch branch : branches) {
      if (!branch.range.isEmpty()) {
        ranges.add(branch.range);
      }
    }
    return ranges;
  }

  /** Whether each key of the ranges is one entry of the listing. */
  boolean hasWholeRanges() {
    return given.nulls.isEmpty() && !given.mayRepeat && after == null;
  }

  /** Whether a key of the ranges is selected. */
  public boolean includes(byte[] key) {
    return given.nulls.isEmpty() || records().hasNulls(format.withoutPrefix(key), given.nulls);
  }

  /** Null if there are no ranges. */
  @Nullable KeyMerge merge(boolean reverse, int limit) {
    int[] lengths =
        branches.stream()
            .filter(branch -> !branch.range.isEmpty())
            .mapToInt(branch -> branch.prefix.length)
            .toArray();
    return lengths.length == 0
        ? null
        : new KeyMerge(ranges(), lengths, reverse, index != null, after, limit);
  }

  /** The key of the only index entry that can be selected; null if there can be more. */
  public byte @Nullable [] uniqueKey() {
    return index != null && !given.isBounded && !given.isMerged && index.isUniqueKey(prefix())
        ? prefix()
        : null;
  }

  /** Of a selection that is not merged. */
  byte[] prefix() {
    return branches.get(0).prefix;
  }

  /** The key in the map to which a selected entry leads. */
  byte[] rowKeyOf(KeyValue entry) {
    return index == null ? entry.key() : KeyFormat.concat(index.rowPrefix(), entry.value());
  }

  /**
   * The position of an index entry with this key and value; null if it is in none of the ranges.
   */
  byte @Nullable [] positionOf(byte[] key, byte[] primaryKey) {
    Branch branch = branchOf(key);
    if (branch == null || !branch.range.contains(key)) {
      return null;
    }
    return given.isMerged
        ? new Position(Arrays.copyOfRange(key, branch.prefix.length, key.length), primaryKey)
            .bytes()
        : key;
  }

  /** Whether a scan reaches a position after another. */
  boolean follows(byte[] position, byte[] other, boolean reverse) {
    int order =
        given.isMerged
            ? Position.of(position).compareTo(Position.of(other))
            : Arrays.compareUnsigned(position, other);
    return reverse ? order < 0 : order > 0;
  }

  // ---- components ----------------------------------------------------------------------------

  /**
   * The layout of the component that follows the prefixes.
   *
   * @throws InvalidArgumentException if there is none
   */
  public ComponentLayout nextLayout() {
    if (!hasComponents()
        || given.components >= (index != null ? index.components() : records().components())) {
      throw new InvalidArgumentException(
          "counts() groups by the next field of an index or of a record key, and this listing"
              + " has none; use count()");
    }
    return index != null ? ListingIndex.LAYOUT : records().layoutOf(given.components);
  }

  /** The bytes of the next component at a position; fewer if the key is damaged. */
  byte[] nextComponentAt(byte[] position) {
    return componentAt(position, nextLayout(), 0);
  }

  /** The element for which an index lists a row at a position; empty if it lists each row once. */
  byte[] elementAt(byte[] position) {
    int skipped = index == null ? -1 : index.elementComponent() - given.components;
    return skipped < 0 ? KeySource.NO_VALUE : componentAt(position, ListingIndex.LAYOUT, skipped);
  }

  private byte[] componentAt(byte[] position, ComponentLayout layout, int skipped) {
    byte[] key = given.isMerged ? Position.of(position).suffix() : position;
    int from = given.isMerged ? 0 : prefix().length;
    for (int i = 0; i < skipped; i++) {
      from = Math.min(key.length, layout.end(key, from));
    }
    return Arrays.copyOfRange(key, from, Math.min(key.length, layout.end(key, from)));
  }

  /** Whether these bytes of the next component stand both for null and for a value. */
  boolean mayBeNull(byte[] component) {
    return index == null && hasComponents() && records().mayBeNull(given.components, component);
  }

  /** The value of the next component. */
  @Nullable Object decode(byte[] component) {
    if (nextLayout().end(component, 0) != component.length) {
      throw new InvalidArgumentException("the key ends within a component");
    }
    return index != null
        ? index.decode(given.components, component)
        : records().decodeComponent(given.components, component);
  }

  private boolean hasComponents() {
    return index != null || format.codec() instanceof RecordCodec;
  }

  private boolean isTextOrBytes() {
    return format.codec().equals(Codec.utf8()) || format.codec().equals(Codec.bytes());
  }

  private RecordCodec<?> records() {
    return (RecordCodec<?>) format.codec();
  }

  private byte[] encode(@Nullable Object[] components, boolean isBound) {
    return index != null
        ? index.encode(given.components, Arrays.asList(components))
        : records().encodeComponents(given.components, components, isBound);
  }

  @SuppressWarnings("unchecked") // the codec checks the type
  private static <K> byte[] wholeKey(KeyFormat<K> format, @Nullable Object[] components) {
    Object key = components[0];
    if (components.length > 1 || key == null) {
      throw new InvalidArgumentException(
          "invalid argument for under(), from() or to(): expected exactly one key, which must"
              + " not be null");
    }
    try {
      return format.bound((K) OrderedCodec.widen(key, format.codec()));
    } catch (ClassCastException e) {
      throw new InvalidArgumentException(
          key.getClass().getTypeName() + " is not the key type of this listing");
    }
  }

  private static void checkGiven(@Nullable Object[] components) {
    Preconditions.notNull(components, "components");
    if (components.length == 0) {
      throw new InvalidArgumentException(
          "invalid argument for under(), from() or to(): the list of key components is empty;"
              + " give at least one");
    }
  }
}
