// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.StoredText;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows that a migration could not copy. Writes nothing, and takes bounded memory. One
 * thread.
 */
final class DryRun<A, B> {
  /*
   * Each row claims keys in the new table: its own, and its exclusive entries. Passes over the rows
   * find the fingerprints that are claimed twice. They have no snapshot, so a collision counts only
   * if one read of both rows shows it.
   */

  /**
   * @param index null for the key of the row
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Claim(byte[] key, byte[] newKey, @Nullable Index index) {}

  private final RowMapping<A, B> mapping;
  private final TwinRows<A, B> twins;
  private final RowStore source;
  private final TypedRows<B> to;
  private final Schema target;
  private final Fingerprints fingerprints = new Fingerprints();

  /** One for each row, by its key in the store. */
  private final Map<byte[], String> problems = new TreeMap<>(Arrays::compareUnsigned);

  DryRun(RowMapping<A, B> mapping) {
    this.mapping = mapping;
    twins = new TwinRows<>(mapping);
    source = mapping.from().store();
    to = mapping.to();
    target = to.store().schema.newest();
  }

  List<String> problems() {
    KeyRange rows = new RowScan(source).presentRows();
    RepeatedNumbers search = new RepeatedNumbers();
    while (search.needsPass() && !isFull()) {
      scan(rows, (_, fingerprint) -> search.add(fingerprint));
      long[] repeated = search.endPass();
      if (repeated.length > 0) {
        Map<Long, byte[]> owners = new HashMap<>();
        scan(
            rows,
            (rowKey, fingerprint) -> {
              byte[] rival =
                  Arrays.binarySearch(repeated, fingerprint) < 0
                      ? null
                      : owners.putIfAbsent(fingerprint, rowKey);
              if (rival != null && !collides(rowKey, rival) && !problems.containsKey(rowKey)) {
                owners.put(fingerprint, rowKey); // the value has moved between the two
              }
            });
      }
    }
    return List.copyOf(problems.values());
  }

  private void scan(KeyRange rows, BiConsumer<byte[], Long> visitor) {
    new RowScan(source)
        .check(
            "the dry run of the migration to table \"" + target.name + "\"",
            rows,
            (tx, _) -> {
              source.schema.read(tx).checkHasAllRows();
              return !isFull();
            },
            page -> {
              for (KeyValue row : page) {
                claimsOf(row)
                    .forEach(claim -> visitor.accept(row.key(), fingerprints.of(claim.key())));
              }
            });
  }

  /** Notes the problem of a row that the new table cannot hold. Such a row claims nothing. */
  private List<Claim> claimsOf(KeyValue stored) {
    byte[] key = source.primaryKey(stored.key());
    try {
      B row = mapping.map(key, twins.whole(key, stored.value()));
      byte[] newKey = to.keyOf(row);
      Map<String, Object> tree = to.codec().rewrite(to.codec().tree(row), target.row, null);
      var _ = StoredText.bytes(target.name, target.row, tree);
      List<Claim> claims =
          new ArrayList<>(List.of(new Claim(to.store().rowKey(newKey), newKey, null)));
      for (Index index : target.indexes.values()) {
        Set<Index.Entry> entries = index.entriesOf(target.row, tree, newKey);
        to.store().checkLimits(index, Index.excess(entries, newKey), newKey);
        entries.stream()
            .filter(Index.Entry::isExclusive)
            .forEach(entry -> claims.add(new Claim(entry.key(), newKey, index)));
      }
      return claims;
    } catch (InvalidArgumentException | CodecException | LargeValueException e) {
      note(stored.key(), twins.problem(key, e));
      return List.of();
    }
  }

  private boolean collides(byte[] rowKey, byte[] rivalKey) {
    if (isFull() || problems.containsKey(rowKey)) {
      return false;
    }
    Map<ByteBuffer, Claim> claimed = new HashMap<>();
    byte[] key = source.primaryKey(rowKey);
    byte[] rival = source.primaryKey(rivalKey);
    for (KeyValue row : source.kv.getAll(List.of(rivalKey, rowKey))) {
      for (Claim claim : claimsOf(row)) {
        if (claimed.putIfAbsent(ByteBuffer.wrap(claim.key()), claim) != null) {
          note(
              rowKey,
              claim.index() == null
                  ? twins.collision(key, rival, claim.newKey())
                  : mapping.from().show(key)
                      + " collides with row "
                      + source.show(rival)
                      + ": both would have the same values in the unique index \""
                      + claim.index().name()
                      + "\"");
          return true;
        }
      }
    }
    return false;
  }

  private void note(byte[] rowKey, String problem) {
    if (!isFull()) {
      problems.putIfAbsent(rowKey, problem);
    }
  }

  private boolean isFull() {
    return problems.size() >= TableMigration.MAX_PROBLEMS;
  }
}
