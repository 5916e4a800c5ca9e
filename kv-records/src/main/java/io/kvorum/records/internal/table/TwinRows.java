// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Aside;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Rewrite;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes and checks the twins that the rows of one table have in the other table of a migration.
 * Thread-safe.
 *
 * <p>Invariants: (1) no stored row is stale: each write changes the row's twin, or discards it if
 * its table is being emptied; (2) from the phase COPYING on, a new row has a twin, and a row keeps
 * its twin within one run, so one pass over the rows proves that all have one; (3) a write that
 * fails leaves both tables as they were.
 */
public final class TwinRows<A, B> {

  /** Release 0.11 has stored this in the place of each old row, for 30 days. */
  static final String MOVED = "{}";

  /** A stored row of the other table. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Twin<B>(byte[] key, Map<String, Object> tree, B row) {}

  private final RowMapping<A, B> mapping;
  private final TypedRows<A> from;
  private final TypedRows<B> to;

  TwinRows(RowMapping<A, B> mapping) {
    this.mapping = mapping;
    from = mapping.from();
    to = mapping.to();
  }

  RowStore table() {
    return from.store();
  }

  /**
   * Makes the write of a row, together with that of its twin.
   *
   * @param old null for an insert
   * @param next null for a removal
   */
  void write(
      Transaction tx,
      MigrationState state,
      byte[] key,
      byte @Nullable [] old,
      @Nullable Map<String, Object> next,
      Expiry expiry,
      Runnable ofRow) {
    Aside.beforeUserCode();
    if (!state.equals(to.store().schema.read(tx).bindingMigration())) {
      throw MigrationPhases.parted(state);
    } else if (state.phase() == Phase.COMPLETING && leavesOldTable(tx, key, old, next)) {
      ofRow.run();
      return;
    }
    boolean hasAllTwins = state.allowsUseOf(state.to());
    Twin<B> twin = null;
    try {
      twin = old == null ? null : twinOf(key, from.decode(key, old), tx::get);
    } catch (InvalidArgumentException | CodecException unfit) {
      if (hasAllTwins) {
        throw unfit; // another version has given it a twin
      }
    }
    // A row that still waits for the copy may be a collision, which an edit must be able to mend.
    boolean hasTwin =
        hasAllTwins || (state.phase() == Phase.COPYING && (old == null || twin != null));
    B row = null;
    if (next != null && hasTwin) {
      A changed = from.decode(key, next);
      row =
          twin == null || !hasAllTwins
              ? mapping.map(key, changed)
              : mapping.map(key, changed, from.decode(key, requireNonNull(old)), twin.row());
    }
    BackfillTrace trace = BackfillTrace.of(state.to());
    if (trace != null && (mapping.isForward() || changes(tx, twin, row, expiry))) {
      trace.changesOldRows = true;
    }
    BackfillTrace ofOldTable = BackfillTrace.of(state.from());
    if ((trace != null || ofOldTable != null) && !mapping.isForward() && next != null) {
      A before = old == null ? null : from.decode(key, old);
      boolean fills = mapping.addsUnmapped(key, from.decode(key, next), before);
      if (trace != null) {
        trace.fillsNewFields |= fills;
      } else if (ofOldTable != null) {
        ofOldTable.fillsNewTable |= fills;
      }
    }
    replace(tx, key, twin, row, expiry, ofRow);
  }

  /*
   * A page of a listing reads no schema, so the old table must be whole or empty. Its rows stay
   * current until they are deleted all at once. Returns true once the deletion has begun.
   */
  private boolean leavesOldTable(
      Transaction tx, byte[] key, byte @Nullable [] old, @Nullable Map<String, Object> next) {
    if (!to.store().hasRows(tx)) {
      return true;
    }
    List<byte[]> twinKeys =
        Stream.of(old == null ? null : from.parse(key, old), next)
            .filter(Objects::nonNull)
            .map(tree -> to.store().rowKey(mapping.twinKey(key, from.decode(key, tree))))
            .toList();
    List<KeyValue> twins = tx.getAll(twinKeys);
    if (twins.stream().noneMatch(twin -> twin.valueLength() == MOVED.length())) {
      return false;
    }
    twins.stream()
        .filter(twin -> twin.valueLength() != MOVED.length())
        .forEach(twin -> tx.delete(twin.key()));
    return true;
  }

  private boolean changes(Transaction tx, @Nullable Twin<B> twin, @Nullable B row, Expiry expiry) {
    return twin == null
        || row == null
        || !to.codec().tree(row).equals(to.codec().tree(twin.row()))
        || expiry.timeToLive() != null
        || (!expiry.isKept() && tx.expireAt(to.store().rowKey(twin.key())) != expiry.timestamp());
  }

  /* A body may catch a refusal and commit. Taking a write back needs no further keys. */
  private void replace(
      Transaction tx,
      byte[] key,
      @Nullable Twin<B> twin,
      @Nullable B row,
      Expiry expiry,
      Runnable then) {
    byte[] newKey = row == null ? null : to.keyOf(row);
    boolean stays = twin != null && Arrays.equals(twin.key(), newKey);
    Expiry before = Expiry.of(from.store().rowKey(key));
    Map<String, Object> unknownFields = twin == null ? null : twin.tree();
    List<Runnable> undo = new ArrayList<>();
    try {
      if (twin != null && !stays) {
        twinWrite(tx, twin.key()).remove();
        undo.add(() -> restore(tx, twin, before));
      }
      if (row != null) {
        RowWrite write = twinWrite(tx, requireNonNull(newKey));
        if (write.exists() && !stays) {
          throw new DuplicateKeyException(to.store().name, to.keys().show(newKey));
        }
        write.write(
            (shape, same) -> to.codec().rewrite(to.codec().tree(row), shape, unknownFields),
            expiry.isKept() && !stays ? before : expiry);
        undo.add(
            0,
            stays
                ? () -> restore(tx, requireNonNull(twin), before)
                : () -> twinWrite(tx, newKey).remove());
      }
      then.run();
    } catch (RuntimeException refusal) {
      undo.forEach(Runnable::run);
      throw refusal;
    }
  }

  private void restore(Transaction tx, Twin<B> twin, Expiry expiry) {
    twinWrite(tx, twin.key()).write((shape, now) -> twin.tree(), expiry);
  }

  private RowWrite twinWrite(Transaction tx, byte[] key) {
    return new RowWrite(to.store(), tx, key, true);
  }

  /**
   * Gives an old row its twin, if it has none. Returns why the row is not in order; else null.
   *
   * @param isCopying whether nobody can have written the new table, so that a twin must be exactly
   *     the mapped row
   */
  @Nullable String reconcile(Transaction tx, byte[] rowKey, boolean isCopying) {
    byte[] key = from.store().primaryKey(rowKey);
    byte[] stored = tx.get(rowKey);
    try {
      if (stored == null || isInOrder(key, stored, isCopying, tx::get)) {
        return null;
      } else if (!mapping.isForward()) {
        // In different groups, twins expire by different clocks.
        return tx.expireAt(rowKey) != 0
            ? null
            : from.show(key) + " has no counterpart in table \"" + to.store().name + "\"";
      }
      B row = mapping.map(key, from.decode(key, stored));
      byte[] newKey = to.keyOf(row);
      Twin<B> holder = read(newKey, tx::get);
      byte[] owner = holder == null ? key : mapping.reversed().twinKey(newKey, holder.row());
      if (!Arrays.equals(owner, key)) {
        return collision(key, owner, newKey);
      } else if (holder != null && !isCopying) {
        return from.show(key) + " differs from " + to.show(newKey);
      }
      replace(tx, key, holder, row, Expiry.KEPT, () -> {});
      return null;
    } catch (InvalidArgumentException
        | CodecException
        | DuplicateKeyException
        | SchemaException e) {
      return problem(key, e);
    }
  }

  String collision(byte[] key, byte[] owner, byte[] newKey) {
    return from.show(key)
        + " collides with row "
        + from.keys().show(owner)
        + ": both would be "
        + to.show(newKey);
  }

  String problem(byte[] key, RuntimeException refusal) {
    String reason = String.valueOf(refusal.getMessage());
    return reason.startsWith(from.show(key)) ? reason : from.show(key) + ": " + reason;
  }

  /** Removes a new row unless it is exactly what an old row maps to. Returns whether it has. */
  boolean discardIfOutdated(Transaction tx, byte[] rowKey) {
    List<KeyValue> row = tx.getAll(List.of(rowKey));
    if (failing(row, (key, stored) -> isInOrder(key, stored, true, tx::get)).isEmpty()) {
      return false;
    }
    new RowWrite(from.store(), tx, from.store().primaryKey(rowKey), true).remove();
    return true;
  }

  /** The keys of those rows that may not be in order. Reads outside a transaction. */
  List<byte[]> suspects(List<KeyValue> rows, boolean isCopying) {
    List<byte[]> twinKeys = new ArrayList<>();
    failing(
        rows,
        (key, stored) ->
            twinKeys.add(to.store().rowKey(mapping.twinKey(key, from.decode(key, stored)))));
    ValuesByKey twins =
        new ValuesByKey(twinKeys.isEmpty() ? List.of() : to.store().kv.getAll(twinKeys));
    return failing(rows, (key, stored) -> isInOrder(key, stored, isCopying, twins::get));
  }

  private List<byte[]> failing(List<KeyValue> rows, BiPredicate<byte[], byte[]> test) {
    List<byte[]> failed = new ArrayList<>();
    for (KeyValue row : rows) {
      try {
        if (!test.test(from.store().primaryKey(row.key()), row.value())) {
          failed.add(row.key());
        }
      } catch (InvalidArgumentException | CodecException unfit) {
        failed.add(row.key());
      }
    }
    return failed;
  }

  private boolean isInOrder(
      byte[] key, byte[] stored, boolean isCopying, Function<byte[], byte @Nullable []> reader) {
    A row = mapping.isForward() ? whole(key, stored) : from.decode(key, stored);
    Twin<B> twin = twinOf(key, row, reader);
    if (twin == null) {
      return false;
    }
    return mapping.isForward()
        ? mapping.agrees(key, row, twin.row())
            && (!isCopying || mapping.mapsTo(key, row, twin.row()))
        : !isCopying || mapping.reversed().mapsTo(twin.key(), twin.row(), row);
  }

  /** Decodes an old row, and refuses it if its record would leave a stored value behind. */
  A whole(byte[] key, byte[] stored) {
    Map<String, Object> tree = from.parse(key, stored);
    A row = from.decode(key, tree);
    Collection<String> unknown =
        Rewrite.unknownFields(from.codec().binding(), from.store().schema.lastSeen().row, tree);
    if (!unknown.isEmpty()) {
      throw new InvalidArgumentException(
          from.show(key)
              + " would lose field "
              + String.join(", ", unknown)
              + ", which its record lacks; add that field, or declare it as removed");
    }
    return row;
  }

  private @Nullable Twin<B> twinOf(byte[] key, A row, Function<byte[], byte @Nullable []> reader) {
    Twin<B> found = read(mapping.twinKey(key, row), reader);
    return found != null && Arrays.equals(mapping.reversed().twinKey(found.key(), found.row()), key)
        ? found
        : null;
  }

  private @Nullable Twin<B> read(byte[] key, Function<byte[], byte @Nullable []> reader) {
    byte[] stored = reader.apply(to.store().rowKey(key));
    if (stored == null) {
      return null;
    }
    Map<String, Object> tree = to.parse(key, stored);
    return new Twin<>(key, tree, to.decode(key, tree));
  }
}
