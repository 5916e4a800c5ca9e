// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Shape;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One write of a row, and what it means for the row's index entries. It reads and writes nothing.
 *
 * @param key the row's key in the store
 * @param old null for an insert
 * @param next null for a removal
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record RowChange(
    Shape shape,
    byte[] key,
    byte[] primaryKey,
    @Nullable Map<String, Object> old,
    @Nullable Map<String, Object> next,
    boolean isExpiryChanged) {

  /**
   * The change of one index. No entry is in two lists.
   *
   * @param added only the new row has them
   * @param renewed both rows have them, and they must be written again
   * @param outdated only the old row has them
   * @param excess the limit that forbids this change
   */
  record Entries(
      Index index,
      List<Index.Entry> added,
      List<Index.Entry> renewed,
      List<Index.Entry> outdated,
      Optional<String> excess) {

    /** The entries that may belong to another row, so that the write must read them. */
    Stream<byte[]> keysToRead() {
      return Stream.of(added, renewed, outdated)
          .flatMap(List::stream)
          .filter(Index.Entry::isExclusive)
          .map(Index.Entry::key);
    }
  }

  /**
   * Computes the change of an index.
   *
   * @throws CodecException if a write from outside the table has damaged the old row
   */
  Entries in(Index index) {
    Set<Index.Entry> before;
    try {
      before = old == null ? Set.of() : index.entriesOf(shape, old, primaryKey);
    } catch (IllegalArgumentException | DateTimeException damaged) {
      throw new CodecException("value", key, damaged);
    }
    Set<Index.Entry> after = next == null ? Set.of() : index.entriesOf(shape, next, primaryKey);
    if (!isExpiryChanged && after.equals(before)) {
      return new Entries(index, List.of(), List.of(), List.of(), Optional.empty());
    }
    // An undo or import may have brought a row beyond the limits, without its entries.
    boolean renews = isExpiryChanged || Index.excess(before, primaryKey).isPresent();
    List<Index.Entry> added = new ArrayList<>();
    List<Index.Entry> renewed = new ArrayList<>();
    List<Index.Entry> outdated = new ArrayList<>();
    for (Index.Entry entry : after) {
      if (!before.contains(entry)) {
        added.add(entry);
      } else if (renews) {
        renewed.add(entry);
      }
    }
    for (Index.Entry entry : before) {
      if (!after.contains(entry)) {
        outdated.add(entry);
      }
    }
    return new Entries(index, added, renewed, outdated, Index.excess(after, primaryKey));
  }
}
