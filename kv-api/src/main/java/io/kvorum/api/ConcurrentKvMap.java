// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.Owners.Use;
import java.nio.ByteBuffer;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** See {@link KvMap#asMap}. */
final class ConcurrentKvMap<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {

  /** Not SIZED: the size may change between counting and iterating. */
  private static final int KIND =
      Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.CONCURRENT;

  private final KvMap<K, V> map;

  ConcurrentKvMap(KvMap<K, V> map) {
    this.map = map;
  }

  @SuppressWarnings("unchecked") // the codec throws the ClassCastException that Map allows
  private K asKey(Object key) {
    return (K) Objects.requireNonNull(key);
  }

  @SuppressWarnings("unchecked") // the same
  private V asValue(Object value) {
    return (V) Objects.requireNonNull(value);
  }

  @Override
  public int size() {
    return (int) Math.min(map.size(), Integer.MAX_VALUE);
  }

  @Override
  public boolean isEmpty() {
    return map.admitted(Use.LIST).scan(map.format().range(), 1).isEmpty();
  }

  @Override
  public boolean containsKey(Object key) {
    return map.containsKey(asKey(key));
  }

  @Override
  public boolean containsValue(Object value) {
    return map.entries().stream().anyMatch(hasValue(Objects.requireNonNull(value)));
  }

  /* Compares encodings. An unreadable entry has none of the caller's values. */
  private Predicate<KvEntry<K, V>> hasValue(@Nullable Object value) {
    byte[] wanted = encodeOrNull(value);
    return entry ->
        wanted != null
            && entry.isReadable()
            && map.format()
                .comparison()
                .isSame(entry.stored().key(), entry.stored().value(), wanted);
  }

  private byte @Nullable [] encodeOrNull(@Nullable Object value) {
    try {
      return value == null ? null : map.format().valueWithoutScale(asValue(value));
    } catch (ClassCastException | IllegalArgumentException notAValue) {
      return null;
    }
  }

  @Override
  public @Nullable V get(Object key) {
    return map.get(asKey(key));
  }

  @Override
  public @Nullable V put(K key, V value) {
    Objects.requireNonNull(key);
    Objects.requireNonNull(value);
    return map.transact(tx -> {
      V before = tx.get(key);
      tx.put(key, value);
      return before;
    });
  }

  @Override
  public void putAll(Map<? extends K, ? extends V> entries) {
    entries.forEach((key, value) -> {
      Objects.requireNonNull(key);
      Objects.requireNonNull(value);
    });
    var _ = map.putAll(entries);
  }

  @Override
  public @Nullable V putIfAbsent(K key, V value) {
    return map.putIfAbsent(asKey(key), asValue(value));
  }

  @Override
  public @Nullable V replace(K key, V value) {
    Objects.requireNonNull(key);
    Objects.requireNonNull(value);
    return exchange(key, value);
  }

  @Override
  public boolean replace(K key, V expected, V value) {
    return map.replace(asKey(key), asValue(expected), asValue(value));
  }

  @Override
  public @Nullable V remove(Object key) {
    return exchange(asKey(key), null);
  }

  /* Replaces or removes a present value, and returns it. */
  private @Nullable V exchange(K key, @Nullable V value) {
    return map.transact(tx -> {
      V before = tx.get(key);
      if (before != null) {
        tx.compute(key, (same, found) -> value);
      }
      return before;
    });
  }

  @Override
  public boolean remove(Object key, Object value) {
    return map.remove(asKey(key), asValue(value));
  }

  @Override
  public void clear() {
    var _ = map.clear();
  }

  @Override
  public @Nullable V compute(
      K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function) {
    return map.compute(asKey(key), Objects.requireNonNull(function));
  }

  @Override
  public @Nullable V computeIfPresent(
      K key, BiFunction<? super K, ? super V, ? extends @Nullable V> function) {
    Objects.requireNonNull(function);
    return compute(key, (same, found) -> found == null ? null : function.apply(key, found));
  }

  @Override
  public @Nullable V merge(
      K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
    return map.merge(asKey(key), asValue(value), Objects.requireNonNull(function));
  }

  @Override
  public void forEach(BiConsumer<? super K, ? super V> action) {
    Objects.requireNonNull(action);
    changeEach(entry -> {
      action.accept(entry.getKey(), entry.getValue());
      return false;
    });
  }

  @Override
  public void replaceAll(BiFunction<? super K, ? super V, ? extends V> function) {
    Objects.requireNonNull(function);
    changeEach(entry ->
        computeIfPresent(entry.getKey(), function.andThen(Objects::requireNonNull)) != null);
  }

  @Override
  public Set<K> keySet() {
    return new Keys();
  }

  @Override
  public Collection<V> values() {
    return new Values();
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new Entries();
  }

  /* Visits all readable entries before it reports the first unreadable one. */
  private boolean changeEach(Predicate<KvEntry<K, V>> change) {
    boolean changed = false;
    KvException unreadable = null;
    for (var entries = map.entries().stream().iterator(); entries.hasNext(); ) {
      KvEntry<K, V> entry = entries.next();
      if (entry.isReadable()) {
        changed |= change.test(entry);
      } else if (unreadable == null) {
        unreadable = entry.failure();
      }
    }
    if (unreadable != null) {
      throw unreadable;
    }
    return changed;
  }

  private boolean removeEntriesIf(Predicate<KvEntry<K, V>> filter) {
    return changeEach(entry -> filter.test(entry) && map.removeIfUnchanged(entry));
  }

  /** A set with one item for each entry. */
  private abstract class SetView<T> extends AbstractSet<T> {
    private final Function<KvEntry<K, V>, T> itemOf;

    SetView(Function<KvEntry<K, V>, T> itemOf) {
      this.itemOf = itemOf;
    }

    @Override
    public Iterator<T> iterator() {
      return new Walk<>(itemOf);
    }

    @Override
    public Spliterator<T> spliterator() {
      return new Items<>(map.entries().stream().spliterator(), itemOf, KIND | Spliterator.DISTINCT);
    }

    @Override
    public int size() {
      return ConcurrentKvMap.this.size();
    }

    @Override
    public boolean isEmpty() {
      return ConcurrentKvMap.this.isEmpty();
    }

    @Override
    public void clear() {
      ConcurrentKvMap.this.clear();
    }
  }

  private final class Keys extends SetView<K> {
    Keys() {
      super(Entry::getKey);
    }

    @Override
    public boolean contains(Object key) {
      return containsKey(key);
    }

    @Override
    public boolean remove(Object key) {
      K wanted = asKey(key);
      return map.transact(tx -> {
        boolean isPresent = tx.containsKey(wanted);
        if (isPresent) {
          tx.remove(wanted);
        }
        return isPresent;
      });
    }
  }

  private final class Values extends AbstractCollection<V> {
    @Override
    public Iterator<V> iterator() {
      return new Walk<>(Entry::getValue);
    }

    @Override
    public Spliterator<V> spliterator() {
      return new Items<>(map.entries().stream().spliterator(), Entry::getValue, KIND);
    }

    @Override
    public int size() {
      return ConcurrentKvMap.this.size();
    }

    @Override
    public boolean isEmpty() {
      return ConcurrentKvMap.this.isEmpty();
    }

    @Override
    public boolean contains(Object value) {
      return containsValue(value);
    }

    @Override
    public boolean remove(@Nullable Object value) {
      return map.entries().stream().filter(hasValue(value)).anyMatch(map::removeIfUnchanged);
    }

    @Override
    public boolean removeAll(Collection<?> values) {
      return removeEntriesIf(isAmong(values));
    }

    @Override
    public boolean retainAll(Collection<?> values) {
      return removeEntriesIf(isAmong(values).negate());
    }

    /* Looks up the encoding. A hit of the collection's own lookup only counts once confirmed. */
    private Predicate<KvEntry<K, V>> isAmong(Collection<?> values) {
      Set<ByteBuffer> encoded =
          values.stream()
              .map(ConcurrentKvMap.this::encodeOrNull)
              .filter(Objects::nonNull)
              .map(ByteBuffer::wrap)
              .collect(Collectors.toSet());
      return entry -> {
        byte[] known =
            map.format().comparison().withoutScale(entry.stored().key(), entry.stored().value());
        return encoded.contains(ByteBuffer.wrap(known))
            || (values.contains(entry.getValue())
                && values.stream().anyMatch(value -> hasValue(value).test(entry)));
      };
    }

    @Override
    public boolean removeIf(Predicate<? super V> filter) {
      Objects.requireNonNull(filter);
      return removeEntriesIf(entry -> filter.test(entry.getValue()));
    }

    @Override
    public void clear() {
      ConcurrentKvMap.this.clear();
    }
  }

  private final class Entries extends SetView<Entry<K, V>> {
    Entries() {
      super(entry -> ConcurrentKvMap.this.new WritingEntry(entry));
    }

    @Override
    public boolean contains(Object o) {
      return find(o) != null;
    }

    @Override
    public boolean remove(Object o) {
      KvEntry<K, V> found = find(o);
      return found != null && map.removeIfUnchanged(found);
    }

    @Override
    public boolean removeAll(Collection<?> entries) {
      boolean removed = false;
      for (Object entry : entries) {
        removed |= remove(entry);
      }
      return removed;
    }

    @Override
    public boolean retainAll(Collection<?> entries) {
      Map<ByteBuffer, Predicate<KvEntry<K, V>>> kept = new HashMap<>();
      for (Object o : entries) {
        if (o instanceof Entry<?, ?> entry && isWhole(entry)) {
          byte[] key = map.format().key(asKey(entry.getKey()));
          kept.merge(ByteBuffer.wrap(key), hasValue(entry.getValue()), Predicate::or);
        }
      }
      return removeEntriesIf(entry ->
          !kept.getOrDefault(ByteBuffer.wrap(entry.stored().key()), any -> false).test(entry));
    }

    private @Nullable KvEntry<K, V> find(Object o) {
      if (!(o instanceof Entry<?, ?> entry && isWhole(entry))) {
        return null;
      }
      KvEntry<K, V> found = map.getEntry(asKey(entry.getKey()));
      return found != null && hasValue(entry.getValue()).test(found) ? found : null;
    }

    private static boolean isWhole(Entry<?, ?> entry) {
      return entry.getKey() != null && entry.getValue() != null;
    }

    @Override
    public boolean removeIf(Predicate<? super Entry<K, V>> filter) {
      Objects.requireNonNull(filter);
      return removeEntriesIf(entry -> filter.test(new WritingEntry(entry)));
    }
  }

  /** Iterates over one snapshot of the map. */
  private final class Walk<T> implements Iterator<T> {
    private final Iterator<KvEntry<K, V>> entries = map.entries().stream().iterator();
    private final Function<KvEntry<K, V>, T> shown;
    private @Nullable KvEntry<K, V> last;

    Walk(Function<KvEntry<K, V>, T> shown) {
      this.shown = shown;
    }

    @Override
    public boolean hasNext() {
      return entries.hasNext();
    }

    @Override
    public T next() {
      last = entries.next();
      return shown.apply(last);
    }

    @Override
    public void remove() {
      if (last == null) {
        throw new IllegalStateException("call next() before each remove()");
      }
      var _ = map.removeStored(last.stored().key());
      last = null;
    }
  }

  /** The source of a view's streams. Like that of a listing, it never splits. */
  private record Items<E, T>(Spliterator<E> entries, Function<E, T> shown, int characteristics)
      implements Spliterator<T> {
    @Override
    public boolean tryAdvance(Consumer<? super T> action) {
      return entries.tryAdvance(entry -> action.accept(shown.apply(entry)));
    }

    @Override
    public @Nullable Spliterator<T> trySplit() {
      return null;
    }

    /* Stream.concat asks this in its caller's thread, which so chooses the snapshot. */
    @Override
    public long estimateSize() {
      return entries.estimateSize();
    }
  }

  /** An entry whose {@code setValue} writes to the store, and keeps the expiry. */
  private final class WritingEntry implements Entry<K, V> {
    private final byte[] storedKey;
    private Entry<K, V> shown;

    WritingEntry(KvEntry<K, V> entry) {
      this.storedKey = entry.stored().key();
      this.shown = entry;
    }

    @Override
    public K getKey() {
      return shown.getKey();
    }

    @Override
    public V getValue() {
      return shown.getValue();
    }

    @Override
    public V setValue(V value) {
      Entry<K, V> next = Map.entry(getKey(), value);
      V before = getValue();
      map.transact(tx -> tx.change(storedKey, found -> value));
      shown = next;
      return before;
    }

    @Override
    public boolean equals(@Nullable Object o) {
      return shown.equals(o);
    }

    @Override
    public int hashCode() {
      return shown.hashCode();
    }

    @Override
    public String toString() {
      return shown.toString();
    }
  }
}
