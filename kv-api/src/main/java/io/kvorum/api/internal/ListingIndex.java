// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.codec.ComponentLayout;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** A secondary index of a map, through which a {@link KvListing} reads. Tables implement it. */
public interface ListingIndex {
  /** Of each component. */
  ComponentLayout LAYOUT = new ComponentLayout(-1, true);

  /** The prefix of all entries of the index. */
  byte[] prefix();

  /** A range that covers the index, its rows and its {@link #schemaKey}. */
  KeyRange scope();

  /** The prefix of the map. An entry's value after this prefix is the key of its row. */
  byte[] rowPrefix();

  /**
   * The key of the table's schema, which says whether the index can be used. Every read includes
   * it.
   */
  byte[] schemaKey();

  /** The number of indexed fields. */
  int components();

  /** The component that takes each element of a collection; -1 if a row has one entry. */
  int elementComponent();

  boolean isUnique();

  /** The value of a component, from its bytes in the key of an entry. */
  @Nullable Object decode(int component, byte[] bytes);

  /** Whether this is the whole key of an entry, and the beginning of no other. */
  boolean isUniqueKey(byte[] key);

  /** The bytes of the components from number {@code first} on, as they stand in an entry's key. */
  byte[] encode(int first, List<@Nullable Object> components);

  /**
   * The keys of a row's entries; null if its value is damaged. Throws if the index cannot be used.
   *
   * @param schema as for {@link #confirmation}
   * @param primaryKey the value of these entries
   */
  @Nullable List<byte[]> entryKeys(byte @Nullable [] schema, byte[] primaryKey, byte[] row);

  /** Whether an entry may lack its row for good, so that the rows must confirm a count. */
  boolean hasStaleEntries();

  /** An entry was met that no row confirms, and neither an expiry nor a commit explains it. */
  void foundStaleEntry();

  /**
   * As {@link #foundStaleEntry}, in the body of a transaction. Until its commit is checked, a body
   * may see two groups at different moments. So the index reads the entry and its row again.
   */
  void suspectStaleEntry(KeyValue entry);

  /**
   * Tells whether an entry counts, given the value of its row. Throws if the index cannot be used.
   *
   * @param schema the value of {@link #schemaKey} in the snapshot from which the entries come
   */
  BiPredicate<KeyValue, byte[]> confirmation(byte @Nullable [] schema);
}
