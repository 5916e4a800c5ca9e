// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.codec.OrderedCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The keys that a {@link KvListing} covers. Immutable. */
final class KeySelection {

  private final MapFormat<?, ?> format;

  /** If set, the keys are those of this index, and not those of the map. */
  private final @Nullable ListingIndex index;

  /** The map's prefix, followed by the components that were given to {@link #under}. */
  private final byte[] prefix;

  /** Which of those components are null. A null has the bytes of the lowest value of its type. */
  private final List<Boolean> nulls;

  private final KeyRange scope;
  private final KeyRange bounds;

  KeySelection(MapFormat<?, ?> format, KeyRange scope) {
    this(format, null, format.prefix(), List.of(), scope, KeyRange.all());
  }

  KeySelection(MapFormat<?, ?> format, ListingIndex index) {
    this(format, index, index.prefix(), List.of(), KeyRange.prefix(index.prefix()), KeyRange.all());
  }

  private KeySelection(
      MapFormat<?, ?> format,
      @Nullable ListingIndex index,
      byte[] prefix,
      List<Boolean> nulls,
      KeyRange scope,
      KeyRange bounds) {
    this.format = format;
    this.index = index;
    this.prefix = prefix;
    this.nulls = nulls;
    this.scope = scope;
    this.bounds = bounds;
  }

  KeySelection under(@Nullable Object[] components) {
    checkGiven(components);
    if (!bounds.equals(KeyRange.all())) {
      throw new InvalidArgumentException("under() must be called before from() and to()");
    }
    Codec<?> keys = format.keys();
    List<Boolean> allNulls = new ArrayList<>(nulls);
    if (index != null || keys instanceof RecordCodec) {
      Arrays.stream(components).forEach(component -> allNulls.add(component == null));
    }
    byte[] longer;
    if (index != null) {
      longer = bound(components);
    } else if (keys instanceof RecordCodec<?> records) {
      longer = MapFormat.concat(prefix, records.encodeComponents(nulls.size(), components, false));
    } else if (keys.equals(Codec.utf8()) || keys.equals(Codec.bytes())) {
      longer = wholeKey(format, components);
    } else {
      throw new InvalidArgumentException(
          "under() needs keys encoded with Codec.ofRecord, utf8 or bytes; use from()"
              + " and to() for other keys");
    }
    return new KeySelection(
        format, index, longer, allNulls, scope.intersection(KeyRange.prefix(longer)), bounds);
  }

  KeySelection from(@Nullable Object[] components) {
    return within(KeyRange.from(rangeBound(components)));
  }

  KeySelection to(@Nullable Object[] components) {
    return within(KeyRange.of(null, rangeBound(components)));
  }

  private byte[] rangeBound(@Nullable Object[] components) {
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
    return bound(components);
  }

  private KeySelection within(KeyRange range) {
    return new KeySelection(format, index, prefix, nulls, scope, bounds.intersection(range));
  }

  /** The range without {@link #from} and {@link #to}. A page token belongs to this range. */
  KeyRange scope() {
    return scope;
  }

  @Nullable ListingIndex index() {
    return index;
  }

  /** The key of the only index entry that can be selected; null if there can be more. */
  byte @Nullable [] uniqueKey() {
    return index != null && bounds.equals(KeyRange.all()) && index.isUniqueKey(prefix)
        ? prefix
        : null;
  }

  /** The range to scan. */
  KeyRange range() {
    return scope.intersection(bounds);
  }

  /** Whether a key of the range is selected. Only the end of a key tells null from "". */
  boolean includes(byte[] key) {
    return nulls.isEmpty()
        || ((RecordCodec<?>) format.keys()).hasLeadingNulls(format.withoutPrefix(key), nulls);
  }

  private byte[] bound(@Nullable Object[] components) {
    checkGiven(components);
    if (index != null) {
      return MapFormat.concat(prefix, index.encode(nulls.size(), Arrays.asList(components)));
    }
    return format.keys() instanceof RecordCodec<?> records && !records.isInstance(components[0])
        ? MapFormat.concat(prefix, records.encodeComponents(nulls.size(), components, true))
        : wholeKey(format, components);
  }

  @SuppressWarnings("unchecked") // the codec checks the type
  private static <K> byte[] wholeKey(MapFormat<K, ?> format, @Nullable Object[] components) {
    Object key = components[0];
    if (components.length > 1 || key == null) {
      throw new InvalidArgumentException(
          "invalid argument for under(), from() or to(): expected exactly one key, which must"
              + " not be null");
    }
    try {
      return format.bound((K) OrderedCodec.widen(key, format.keys()));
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
