// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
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
    return map.kv().scan(map.format().range(), 1).isEmpty();
  }

  @Override
  public boolean containsKey(Object key) {
    return map.containsKey(asKey(key));
  }

  @Override
  public boolean containsValue(Object value) {
    V wanted = asValue(value);
    return map.stream().anyMatch(entry -> Objects.deepEquals(wanted, entry.getValue()));
  }

  @Override
  public @Nullable V get(Object key) {
    return map.get(asKey(key));
  }

  @Override
  public @Nullable V put(K key, V value) {
    Objects.requireNonNull(key);
    Objects.requireNonNull(value);
    return map.transact(
        tx -> {
          V before = tx.get(key);
          tx.put(key, value);
          return before;
        });
  }

  @Override
  public void putAll(Map<? extends K, ? extends V> entries) {
    entries.forEach(
        (key, value) -> {
          Objects.requireNonNull(key);
          Objects.requireNonNull(value);
        });
    Commit unused = map.putAll(entries);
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
    return map.transact(
        tx -> {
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
    Commit unused = map.clear();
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

  /* Removes each entry only if it still has the value that the filter has seen. */
  private boolean removeEntriesIf(Predicate<? super Entry<K, V>> filter) {
    boolean removed = false;
    for (Entry<K, V> entry : entrySet()) {
      removed |= filter.test(entry) && map.remove(entry.getKey(), entry.getValue());
    }
    return removed;
  }

  private final class Keys extends AbstractSet<K> {
    @Override
    public Iterator<K> iterator() {
      return new Walk<>(Entry::getKey);
    }

    @Override
    public Spliterator<K> spliterator() {
      return Spliterators.spliteratorUnknownSize(iterator(), KIND | Spliterator.DISTINCT);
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
    public boolean contains(Object key) {
      return containsKey(key);
    }

    @Override
    public boolean remove(Object key) {
      return ConcurrentKvMap.this.remove(key) != null;
    }

    @Override
    public void clear() {
      ConcurrentKvMap.this.clear();
    }
  }

  private final class Values extends AbstractCollection<V> {
    @Override
    public Iterator<V> iterator() {
      return new Walk<>(Entry::getValue);
    }

    @Override
    public Spliterator<V> spliterator() {
      return Spliterators.spliteratorUnknownSize(iterator(), KIND);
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
    public boolean removeIf(Predicate<? super V> filter) {
      Objects.requireNonNull(filter);
      return removeEntriesIf(entry -> filter.test(entry.getValue()));
    }

    @Override
    public void clear() {
      ConcurrentKvMap.this.clear();
    }
  }

  private final class Entries extends AbstractSet<Entry<K, V>> {
    @Override
    public Iterator<Entry<K, V>> iterator() {
      return new Walk<>(WritingEntry::new);
    }

    @Override
    public Spliterator<Entry<K, V>> spliterator() {
      return Spliterators.spliteratorUnknownSize(iterator(), KIND | Spliterator.DISTINCT);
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
    public boolean contains(Object o) {
      return o instanceof Entry<?, ?> entry
          && isWhole(entry)
          && Objects.deepEquals(entry.getValue(), get(entry.getKey()));
    }

    @Override
    public boolean remove(Object o) {
      return o instanceof Entry<?, ?> entry
          && isWhole(entry)
          && ConcurrentKvMap.this.remove(entry.getKey(), entry.getValue());
    }

    private static boolean isWhole(Entry<?, ?> entry) {
      return entry.getKey() != null && entry.getValue() != null;
    }

    @Override
    public boolean removeIf(Predicate<? super Entry<K, V>> filter) {
      return removeEntriesIf(Objects.requireNonNull(filter));
    }

    @Override
    public void clear() {
      ConcurrentKvMap.this.clear();
    }
  }

  /** Iterates over one snapshot of the map. */
  private final class Walk<T> implements Iterator<T> {
    private final Iterator<Entry<K, V>> entries = map.stream().iterator();
    private final Function<Entry<K, V>, T> shown;
    private @Nullable K last;

    Walk(Function<Entry<K, V>, T> shown) {
      this.shown = shown;
    }

    @Override
    public boolean hasNext() {
      return entries.hasNext();
    }

    @Override
    public T next() {
      Entry<K, V> entry = entries.next();
      last = entry.getKey();
      return shown.apply(entry);
    }

    @Override
    public void remove() {
      if (last == null) {
        throw new IllegalStateException("next has not returned an entry since the last remove");
      }
      Commit unused = map.remove(last);
      last = null;
    }
  }

  /** An entry whose {@code setValue} writes to the store, and keeps the expiry. */
  @SuppressWarnings("serial") // it belongs to a running node
  private final class WritingEntry extends SimpleEntry<K, V> {
    WritingEntry(Entry<K, V> entry) {
      super(entry);
    }

    @Override
    public V setValue(V value) {
      Objects.requireNonNull(value);
      map.compute(getKey(), (key, found) -> value);
      return super.setValue(value);
    }
  }
}
