// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvException;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.records.internal.Arguments;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.JarVersions;
import io.kvorum.records.internal.schema.Binder;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.DeclaredIndex;
import io.kvorum.records.internal.schema.Opening;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.schema.Shape;
import io.kvorum.records.internal.table.Backfill;
import io.kvorum.records.internal.table.IndexBuilder;
import io.kvorum.records.internal.table.IndexLookup;
import io.kvorum.records.internal.table.KeptRows;
import io.kvorum.records.internal.table.MigrationLinks;
import io.kvorum.records.internal.table.PhaseCheck;
import io.kvorum.records.internal.table.PrimaryKey;
import io.kvorum.records.internal.table.ReadCheck;
import io.kvorum.records.internal.table.RemovedFields;
import io.kvorum.records.internal.table.RenameCorrection;
import io.kvorum.records.internal.table.RowMapping;
import io.kvorum.records.internal.table.RowStore;
import io.kvorum.records.internal.table.RowWrite;
import io.kvorum.records.internal.table.Succession;
import io.kvorum.records.internal.table.TableMigration;
import io.kvorum.records.internal.table.TypedRows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A table of Java records with a primary key and secondary indexes. Open it once, and share it
 * between threads. It holds no rows in memory and need not be closed.
 *
 * <p><b>Calls.</b> Each write is a serializable transaction that changes the row and its index
 * entries together. Reads are linearizable. Each call of a deleted table throws {@link
 * SchemaException}. Deadlines and errors are those of {@link ReplicatedKv}. Use {@link #in} to make
 * several calls atomic.
 *
 * <p><b>Fields</b> may be strings, booleans, primitive and boxed numbers, {@code BigDecimal},
 * {@code BigInteger}, {@code UUID}, {@code URI}, {@code Currency}, {@code byte[]}, enums and the
 * value types of {@code java.time}; nested records and sealed interfaces of records; and {@code
 * Optional}, {@code List}, {@code Set} and {@code Map} of these. Set elements and map keys must be
 * scalar. A type cannot be generic or recursive. The cases of a sealed interface are stored by
 * their simple names, which must differ. Any field but the key may be null; a null {@code Optional}
 * is read as empty. Collections are read as unmodifiable. Text must be valid Unicode. {@code
 * substring} can cut an emoji in half, and such a row is refused with an {@link
 * InvalidArgumentException} that names the field. Cut text at {@link String#offsetByCodePoints}.
 *
 * <p><b>Versions of the record</b> can use the table at the same time, see {@link Builder#added}. A
 * write keeps the stored fields that its version does not know, as an SQL {@code UPDATE} keeps the
 * columns that it does not name. These fields stay at their place: in the same field, under the
 * same map key, or in the unchanged list element. They are deleted with their record, and do not
 * follow a copy of it. A write that edits a list element with such a field, or moves its record, is
 * refused with a {@link SchemaException}. A record that is both edited and moved onto another
 * counts as an edit of that other record. For example, a new version adds {@code discount} to
 * {@code Line}, and stores an order whose line has a discount. The old version then writes that
 * order:
 *
 * <ul>
 *   <li>If it changes another field of the order, the discount stays.
 *   <li>If it appends a line, the old line keeps its discount, and the new line has the default.
 *   <li>If it removes the line, the discount is deleted with it.
 *   <li>If it changes the line's quantity, the discount stays in a {@code Map<String, Line>}. In a
 *       {@code List<Line>} the write is refused, because a list element has no identity other than
 *       its content.
 *   <li>If it moves the line to another field or map key, the write is refused.
 * </ul>
 *
 * <p>A row that this version cannot read, such as one with an unknown enum constant or case, causes
 * a {@link CodecException}. In a listing, only that row's {@link KvEntry#getValue} throws. The same
 * holds for a row that a write from outside the table has damaged. {@link #remove} deletes such a
 * row; run {@code kv tables repair} afterwards.
 *
 * <p><b>Conflicts.</b> In a transaction, each write, each read through an index, each count and
 * each read that finds no row also reads the table's schema. Such a transaction conflicts with an
 * {@code open} that changes the schema.
 *
 * <p><b>Expiry.</b> Index entries expire with their row. If one table is split over several groups,
 * each group uses its own clock, so an index entry may expire before its row by the difference
 * between those clocks.
 *
 * <pre>{@code
 * record User(String id, String email, String city, LocalDate joined) {}
 *
 * Table<String, User> users =
 *     Table.builder("users", User.class, "id", String.class) // "id" is the primary key
 *         .uniqueIndex("by-email", "email")
 *         .index("by-city", "city", "joined")
 *         .open(kv);
 *
 * users.insert(new User("ann", "ann@example.com", "Oslo", LocalDate.of(2024, 5, 1)));
 * users.update("ann", old -> new User(old.id(), old.email(), "Rome", old.joined()));
 * User ann = users.getBy("by-email", "ann@example.com");
 * }</pre>
 *
 * @param <K> the type of the primary key
 * @param <R> the type of the rows
 */
public final class Table<K, R extends Record> {

  /** Bulk calls ask for at most this many rows ahead. A transaction bounds their bytes. */
  private static final int PREFETCHED_ROWS = 500;

  /** Everything that depends on the stored schema. */
  private record Opened<K, R>(
      RowStore store,
      PrimaryKey<K> keys,
      RowCodec<R> codec,
      KvMap<K, R> rows,
      Map<String, DeclaredIndex> indexes,
      @Nullable Migration migration,
      PhaseCheck phase) {

    TypedRows<R> typed() {
      return new TypedRows<>(store, keys, codec);
    }
  }

  /** The table that a builder's table is migrated from. */
  private record Source<S extends Record, R>(
      Table<?, S> table,
      Function<? super S, ? extends R> forward,
      Function<? super R, ? extends S> backward) {

    /** Unlike a call of the old table, this does not wait for the new one. */
    RowStore store() {
      return table.opening.get().store;
    }

    Migration migrationTo(TypedRows<R> target) {
      return new TableMigration(
          new RowMapping<>(table.opening.get().typed(), target, forward, backward, true));
    }
  }

  private final Opening<Opened<K, R>> opening;
  private final @Nullable Transaction transaction;
  private final @Nullable ReadOptions view;

  private final MigrationLinks links;

  private Table(
      Opening<Opened<K, R>> opening,
      MigrationLinks links,
      @Nullable Transaction transaction,
      @Nullable ReadOptions view) {
    this.opening = opening;
    this.links = links;
    this.transaction = transaction;
    this.view = view;
  }

  /**
   * Begins the definition of a table.
   *
   * @param name letters, digits, dots, hyphens and underscores. The table owns all keys that begin
   *     with this name and a slash
   * @param keyField the field of the record that is the primary key
   * @param keyType the type of that field: {@code String}, {@code UUID}, {@code int}, {@code long},
   *     or a record as in {@link Codec#ofRecord}
   */
  public static <K, R extends Record> Builder<K, R> builder(
      String name, Class<R> type, String keyField, Class<K> keyType) {
    JarVersions.check();
    return new Builder<>(name, type, keyField, keyType);
  }

  /**
   * Returns a view of this table inside a transaction. Use the result only in that run of the body.
   *
   * @throws InvalidArgumentException if the transaction belongs to another store
   */
  public Table<K, R> in(Transaction transaction) {
    var _ = rows().in(transaction);
    if (opening.isRecent()) {
      opened().store.schema.requireCurrent(transaction);
    }
    return new Table<>(opening, links, transaction, null);
  }

  /**
   * Returns a view of this table whose reads all have these options, see {@link KvMap#with}. No
   * transaction checks these reads.
   *
   * @since 0.11
   */
  public Table<K, R> with(ReadOptions options) {
    var _ = rows().with(options);
    return new Table<>(opening, links, null, options);
  }

  /**
   * Returns the row with this key; null if there is none. A client needs one request. An absent row
   * takes a second one, unless the table has lately missed another row.
   */
  public @Nullable R get(K key) {
    if (transaction != null) {
      return read(
          null, () -> reading(transaction, Collections.singleton(key)).get(key), Objects::nonNull);
    } else if (view != null) {
      return get(key, view);
    }
    Opened<K, R> table = opened();
    R row =
        table.store.schema.expectsMiss()
            ? new ReadCheck(table.store).withSchema(table.typed(), table.keys.encode(key))
            : get(key, DefaultRead.OPTIONS);
    table.store.schema.noteRead(row == null);
    return row;
  }

  /** Returns the row that a read with these options sees. No transaction checks this read. */
  public @Nullable R get(K key, ReadOptions options) {
    return read(
        Preconditions.notNull(options, "options"),
        () -> rows().get(key, options),
        Objects::nonNull);
  }

  /**
   * Returns the rows with these keys, from one snapshot and in the order of the keys. Absent keys
   * are left out. A client needs one request, one more for each further MiB, and one more if a row
   * is absent.
   */
  public Map<K, R> getAll(Collection<? extends K> keys) {
    return read(
        null,
        () -> transaction == null ? rows().getAll(keys) : reading(transaction, keys).getAll(keys),
        rows -> rows.size() == keys.size());
  }

  /**
   * Returns the rows that a read with these options sees. No transaction checks this read, so use
   * it for rows that never change.
   *
   * @since 0.6
   */
  public Map<K, R> getAll(Collection<? extends K> keys, ReadOptions options) {
    return read(
        Preconditions.notNull(options, "options"),
        () -> rows().getAll(keys, options),
        rows -> rows.size() == keys.size());
  }

  /** Returns the row with its version, for {@link #replaceIfVersion}; null if there is none. */
  public @Nullable KvEntry<K, R> getEntry(K key) {
    return read(
        null,
        () ->
            transaction == null
                ? rows().getEntry(key)
                : reading(transaction, Collections.singleton(key)).getEntry(key),
        row -> row != null && row.isReadable());
  }

  /** Returns the rows in the order of their primary keys. */
  public KvListing<KvEntry<K, R>> entries() {
    return bound(rows().entries());
  }

  /**
   * Returns the rows in the order of an index, and then of their primary keys. The components for
   * {@link KvListing#under}, {@code from} and {@code to} are the indexed fields. Nulls sort first,
   * enums by name, and times with a zone or offset by their instant. An index with {@code []} lists
   * a row once for each of its elements in the range.
   *
   * <p>A stream holds about a MiB of rows at a time. A page holds as many rows as its limit, so
   * choose a small limit for large rows. A client needs three requests for a page, and more if the
   * table is split over several groups.
   *
   * <p>In a transaction, a stream returns each row once, even if the body changes its indexed
   * fields. It may return rows that the body inserts meanwhile. The commit checks the fetched index
   * entries, the gaps between them, and their rows.
   *
   * @param index an index that the builder of this table has declared
   * @throws SchemaException if the index was dropped; a read of the listing may throw it, too
   */
  public KvListing<KvEntry<K, R>> entriesBy(String index) {
    return bound(
        rows()
            .entriesBy(
                IndexLookup.of(opened().store, declared(index), opened().codec, transaction)));
  }

  /**
   * Returns the row with these values in a unique index; null if there is none. A client needs one
   * request, unless the index entry has just changed or the table is split over several groups. In
   * a transaction, the commit checks the index entry and its row.
   *
   * @param values one for each field of the index, and none null. To list the rows with a null,
   *     call {@code entriesBy(index).under((Object) null)}
   */
  public @Nullable R getBy(String index, Object... values) {
    DeclaredIndex declared = declared(index);
    if (!declared.isUnique()
        || Preconditions.notNull(values, "values").length != declared.fields().size()
        || Arrays.stream(values)
            .anyMatch(value -> value == null || value.equals(Optional.empty()))) {
      throw new InvalidArgumentException(
          "getBy needs a unique index and a non-null value for each indexed field; for"
              + " this lookup in index \""
              + index
              + "\", use entriesBy");
    }
    KvEntry<K, R> found = entriesBy(index).under(values).first();
    return found == null ? null : found.getValue();
  }

  /**
   * Adds a row.
   *
   * @throws DuplicateKeyException if its primary key, or its values in a unique index, are taken
   */
  public void insert(R row) {
    write(row, Expiry.NEVER, false);
  }

  /** As {@link #insert(Record)}; the row expires {@code timeToLive} after the commit. */
  public void insert(R row, Duration timeToLive) {
    write(row, Expiry.after(timeToLive), false);
  }

  /**
   * Inserts rows in their order, in one transaction. A client needs one or two requests for each
   * 500 rows, and one for the commit. The limits of a transaction apply, and index entries count
   * towards them. So load many rows in batches, such as 1,000 at a time.
   *
   * @throws DuplicateKeyException as {@link #insert(Record)} does, also for two of these rows. If
   *     the body of a transaction catches it, the rows before the duplicate stay inserted
   * @since 0.6
   */
  public void insertAll(Collection<? extends R> rows) {
    writeAll(rows, Expiry.NEVER, false);
  }

  /**
   * Adds a row, or replaces the row with the same key. The row then never expires.
   *
   * <p>The stored fields that this version does not know stay. So to reuse a key for something
   * else, {@link #remove} the row and insert a new one. A row that is read and then written under
   * another key has only the fields that this version knows.
   *
   * @throws DuplicateKeyException if another row has the same values in a unique index
   */
  public void put(R row) {
    write(row, Expiry.NEVER, true);
  }

  /** As {@link #put(Record)}; the row expires {@code timeToLive} after the commit. */
  public void put(R row, Duration timeToLive) {
    write(row, Expiry.after(timeToLive), true);
  }

  /**
   * As {@link #insertAll}, but writes each row as {@link #put(Record)} does. If the replaced rows
   * are large, a client needs one or two requests for each MiB of them.
   *
   * @since 0.6
   */
  public void putAll(Collection<? extends R> rows) {
    writeAll(rows, Expiry.NEVER, true);
  }

  /**
   * Changes a row atomically, and keeps its expiry.
   *
   * @param change may run more than once; must return a row with the same key
   * @return the new row; null if there is no row with this key
   * @throws DuplicateKeyException if another row has the same values in a unique index
   */
  public @Nullable R update(K key, UnaryOperator<R> change) {
    byte[] primaryKey = opened().keys.encode(key);
    Preconditions.notNull(change, "change");
    UnaryOperator<R> checked =
        old -> {
          R changed = change.apply(old);
          if (!Arrays.equals(opened().keys.ofRow(opened().codec, changed), primaryKey)) {
            throw new InvalidArgumentException(
                "an update must not change the key " + opened().keys.show(primaryKey));
          }
          return changed;
        };
    return transact(tx -> opened().store.update(tx, primaryKey, opened().codec, checked));
  }

  /**
   * Replaces a row if it still has this {@link KvEntry#version version}, and keeps its expiry. The
   * version covers unknown fields, too.
   */
  public boolean replaceIfVersion(K key, String version, R row) {
    Preconditions.notNull(row, "row");
    return transact(tx -> hasVersion(tx, key, version) && in(tx).update(key, old -> row) != null);
  }

  /** Removes a row, even an unreadable one. Returns false if there is none. */
  public boolean remove(K key) {
    return ifPresent(key, row -> row.remove());
  }

  /** Removes a row if it still has this {@link KvEntry#version version}. */
  public boolean removeIfVersion(K key, String version) {
    return transact(tx -> hasVersion(tx, key, version) && in(tx).remove(key));
  }

  /** Makes a row expire {@code timeToLive} after the commit. Returns false if there is none. */
  public boolean expireAfter(K key, Duration timeToLive) {
    Expiry expiry = Expiry.after(timeToLive);
    return ifPresent(key, row -> row.expire(expiry));
  }

  /** Returns the time at which a row expires; empty if there is none, or it never expires. */
  public Optional<Instant> expiryOf(K key) {
    return read(
        null,
        () -> transaction == null ? rows().expiryOf(key) : rows().in(transaction).expiryOf(key),
        any -> false);
  }

  /** Starts a feed of the committed changes to the rows, see {@link KvMap#feed}. */
  public BackgroundTask feed(FeedHandler<K, R> handler) {
    return rows()
        .feed(new ReadCheck(opened().store).guard(Preconditions.notNull(handler, "handler")));
  }

  /**
   * Runs an action once for each row, in small transactions, while other processes use the table.
   * Each transaction reads its rows, and commits the action's writes together with the position
   * reached. So these writes take effect once for each row, also after a crash, and if several
   * processes make this call at once. The call returns when the backfill is complete.
   *
   * <p>The action sees each row that exists during the whole backfill, which ends at the row that
   * was last when it began. It may or may not see rows that are added meanwhile. Rows come in the
   * order of their keys, but those that are about to expire may come last. Several processes are no
   * faster than one.
   *
   * <p>A call lists the keys at one snapshot, so rows that are inserted meanwhile do not prolong
   * it. The action always gets the current row. The call takes a newer snapshot once the old one
   * has left the store's retention, and so does each new call. A newer snapshot includes the rows
   * that were inserted until then. If one parent key gains rows faster than the action handles
   * them, choose a retention that is longer than the backfill.
   *
   * <p>The {@code onCommit} callbacks of an action run once, in the caller's thread, even if their
   * step commits after its timeout. They are skipped, with a warning in the log, if the store no
   * longer knows the outcome of that step. A crash after the commit skips them too.
   *
   * <p>The name follows the rows through a {@link Migration}, and back.
   *
   * <p>The progress is stored under {@code TABLE/backfill/}. So {@code kv export}, {@code kv undo},
   * a move to another group and the deletion of the table all include it; a file of {@code kv
   * tables export} does not. An undo may put some rows back while it keeps newer ones. The stored
   * progress then does not fit all rows, so the backfill may miss a row, or handle it a second
   * time.
   *
   * @param name identifies the backfill in this table for ever; letters, digits, dots, hyphens and
   *     underscores. With the name of a completed backfill, the call returns at once
   * @param action may run more than once for a row, as the body of a transaction does. It must
   *     write through its transaction only
   * @return the number of rows that this call has handled
   * @throws KvException with the row's key and the cause, if the action throws, if it writes more
   *     for one row than a transaction may, or if a row is unreadable. The next call continues at
   *     that row. In an outage, the call throws once a step has timed out six times. After any
   *     exception of the store, call again
   * @throws UnavailableException with the row's key, if the action for one row takes longer than
   *     the store's timeout six times in a row. For a slow action, open the table on {@link
   *     ReplicatedKv#withTimeout}
   * @throws IllegalStateException in the body of a transaction
   * @since 0.9
   */
  public long backfill(String name, BiConsumer<Transaction, ? super R> action) {
    Arguments.name(name);
    Preconditions.notNull(action, "action");
    if (transaction != null) {
      throw new IllegalStateException(
          "a backfill makes its own transactions; call it on the table, not on in(tx)");
    }
    refuseView();
    TypedRows<R> rows = opened().typed();
    BiConsumer<Transaction, KeyValue> onRow =
        (tx, row) ->
            action.accept(tx, rows.decode(rows.store().primaryKey(row.key()), row.value()));
    return new Backfill(rows.store(), name, onRow).run();
  }

  /**
   * Gives each {@linkplain Builder#removed removed} field its default in all rows, so that its
   * values are no longer stored. A rollback cannot bring them back. The call works in small
   * transactions while other processes use the table, and can be repeated. Call it once no instance
   * writes these fields any more.
   *
   * @return the number of changed rows
   * @throws IllegalStateException in the body of a transaction
   * @since 0.12
   */
  public long eraseRemovedFields() {
    refuseView();
    if (transaction != null) {
      throw new IllegalStateException(
          "eraseRemovedFields makes its own transactions; call it on the table, not on in(tx)");
    }
    return new RemovedFields(opened().store, (Binding.OfRecord) opened().codec.binding()).erase();
  }

  /**
   * Returns the migration to this table.
   *
   * @throws IllegalStateException without {@link Builder#migratedFrom}, or on {@link #in}
   * @since 0.11
   */
  public Migration migration() {
    refuseView();
    Migration migration = opening.get().migration;
    if (migration == null || transaction != null) {
      throw new IllegalStateException(
          "call migration() on a table that is declared with migratedFrom, and not on in(tx)");
    }
    return migration;
  }

  /**
   * Drops an index for all processes, and deletes its entries. Their lookups in it then fail, and
   * it no longer keeps values unique. A version that still declares the index builds it again when
   * it opens the table. This call cannot be part of a transaction.
   *
   * @return false if there is no such index
   */
  public boolean dropIndex(String index) {
    refuseView();
    return new IndexBuilder(opened().store).drop(Arguments.name(index), any -> true);
  }

  /**
   * Waits until a table from {@link Builder#openInBackground} is open. With a wait of zero, this is
   * a readiness check. Once the call has returned, it always returns at once.
   *
   * <p>For any table, the call also fails while the phase of a {@link Migration} does not fit this
   * instance: if the table that it {@linkplain Builder#usesNewTable uses} lacks rows, or if it
   * cannot write because it does not declare a running migration. The phase is read again at least
   * every ten seconds. {@link #migration} works meanwhile.
   *
   * @param wait from zero to a day
   * @throws UnavailableException with the reason: after the wait, or at once if the store has
   *     refused the table's definition, or the phase does not fit
   * @since 0.6
   */
  public void awaitOpen(Duration wait) {
    opening.await(wait).phase.requirePassed();
  }

  /**
   * Reads the store, and returns why this instance cannot use the table now; empty if it can.
   * Unlike {@link #awaitOpen}, this also shows a phase of a {@link Migration} that has begun since
   * the instance started. Report it, but do not let it end readiness: it would end that of all
   * instances at once.
   *
   * @since 0.12
   */
  public Optional<String> problem() {
    try {
      opening.get().phase.check();
      return Optional.empty();
    } catch (SchemaException refusal) {
      return Optional.of(String.valueOf(refusal.getMessage()));
    }
  }

  private Opened<K, R> opened() {
    Opened<K, R> table = opening.get();
    if (table.store.awaitsDeclaration()) {
      links.awaitExpected();
    }
    return table;
  }

  private KvMap<K, R> rows() {
    return view == null ? opened().rows : opened().rows.with(view);
  }

  private void refuseView() {
    if (view != null) {
      throw ReadOnlyKv.refusal();
    }
  }

  private <T extends @Nullable Object> T read(
      @Nullable ReadOptions options, Supplier<T> read, Predicate<T> isFound) {
    return new ReadCheck(opened().store)
        .byKey(transaction, options == null ? view : options, read, isFound);
  }

  private void write(R row, Expiry expiry, boolean mayReplace) {
    writeAll(Collections.singleton(row), expiry, mayReplace);
  }

  private void writeAll(Collection<? extends R> all, Expiry expiry, boolean mayReplace) {
    List<RowStore.Encoded> encoded = new ArrayList<>();
    KeptRows kept = new KeptRows();
    for (R row : Preconditions.notNull(all, "rows")) { // refuses a bad row before any is written
      encoded.add(
          new RowStore.Encoded(
              opened().keys.ofRow(opened().codec, row), kept.add(opened().codec, row)));
    }
    transact(tx -> {
      int window = PREFETCHED_ROWS;
      int fetched = 0;
      for (int i = 0; i < encoded.size(); i++) {
        if (i == fetched) {
          int end = Math.min(i + window, encoded.size());
          fetched += opened().store.prefetch.writes(tx, encoded.subList(i, end));
          window = Math.min(PREFETCHED_ROWS, 4 * (fetched - i)); // few, if the rows are large
        }
        RowStore.Encoded row = encoded.get(i);
        RowWrite stored = opened().store.read(tx, row.primaryKey());
        if (stored.exists() && !mayReplace) {
          throw new DuplicateKeyException(
              opened().store.name, opened().keys.show(row.primaryKey()));
        }
        stored.write(opened().codec, row.tree().get(), expiry);
      }
      return null;
    });
  }

  private TransactionMap<K, R> reading(Transaction tx, Collection<? extends K> wanted) {
    if (Preconditions.notNull(wanted, "keys").size() <= PREFETCHED_ROWS) {
      opened().store.prefetch.rows(tx, () -> wanted.stream().map(opened().keys::encode));
    }
    return rows().in(tx);
  }

  private boolean ifPresent(K key, Consumer<RowWrite> action) {
    byte[] primaryKey = opened().keys.encode(key);
    return transact(tx -> opened().store.ifPresent(tx, primaryKey, action));
  }

  private boolean hasVersion(Transaction tx, K key, String version) {
    Preconditions.notNull(version, "version");
    KvEntry<K, R> entry = in(tx).getEntry(key);
    return entry != null && entry.version().equals(version);
  }

  private <T extends @Nullable Object> T transact(Function<Transaction, T> body) {
    refuseView();
    return transaction == null ? opened().store.kv.transact(body) : body.apply(transaction);
  }

  private <T> KvListing<T> bound(KvListing<T> listing) {
    KvListing<T> owned = opened().store.own(listing, opened().codec::parse);
    return transaction == null ? owned : owned.in(transaction);
  }

  private DeclaredIndex declared(String index) {
    DeclaredIndex declared = opened().indexes.get(index);
    if (declared == null) {
      throw new InvalidArgumentException(
          "table \""
              + opened().store.name
              + "\" declares no index \""
              + index
              + "\"; its indexes are "
              + opened().indexes.keySet());
    }
    return declared;
  }

  /**
   * The definition of a table. Not thread-safe.
   *
   * <p>A field of a nested record is named by its path, such as {@code "address.city"}. For records
   * in a list or map, the path is that of the collection: {@code "lines.price"}. A path leads
   * through a sealed interface by the name of a case: {@code "payment.Card.number"}.
   */
  public static final class Builder<K, R extends Record> {

    private final String name;
    private final Class<R> type;
    private final String keyField;
    private final Class<K> keyType;
    private final Binder binder;
    private final Map<String, Declaration> indexes = new LinkedHashMap<>();

    private final Set<String> replaced = new LinkedHashSet<>();
    private @Nullable Source<?, R> source;
    private Use use = Use.UNDECLARED;

    /**
     * The table of a migration that a release uses, with the phase that it needs in a new store.
     */
    private enum Use {
      OLD_TABLE(Migration.Phase.DECLARED),
      NEW_TABLE(Migration.Phase.COMPLETE),
      UNDECLARED(Migration.Phase.READY);

      final Migration.Phase inNewStore;

      Use(Migration.Phase inNewStore) {
        this.inNewStore = inNewStore;
      }
    }

    private record Declaration(boolean isUnique, List<String> fields) {}

    private Builder(String name, Class<R> type, String keyField, Class<K> keyType) {
      this.name = Arguments.name(name);
      this.type = type;
      this.keyField = Preconditions.notNull(keyField, "keyField");
      this.keyType = Preconditions.notNull(keyType, "keyType");
      binder = new Binder(name, type);
    }

    private Builder(Builder<K, R> other) {
      name = other.name;
      type = other.type;
      keyField = other.keyField;
      keyType = other.keyType;
      binder = other.binder.copy();
      indexes.putAll(other.indexes);
      source = other.source;
      use = other.use;
      replaced.addAll(other.replaced);
    }

    /**
     * Declares an index on one or more scalar fields. Their type cannot be {@code OffsetTime},
     * {@code Period}, {@code ZoneId} or {@code ZoneOffset}. An index entry holds the indexed values
     * and the primary key, and must fit into a key of 64 KiB.
     *
     * <p><b>Order.</b> Nulls sort first. Strings sort by code point, decimals by their numeric
     * value, and times with a zone or offset by their instant. Enums sort by name, so they cannot
     * bound a range; to sort by rank, index the rank as a number. Floats and doubles sort as in
     * {@link Double#compare}: {@code -0.0} is a value of its own below {@code 0.0}, and NaN is
     * last. To treat the two zeros as one, store {@code x + 0.0}, which turns {@code -0.0} into
     * {@code 0.0}. Or select both with {@code from(-0.0).to(Double.MIN_VALUE)}.
     *
     * <p><b>Elements.</b> A field such as {@code "tags[]"} or {@code "lines[].sku"} gives a row an
     * entry for each different element of a list or set.
     *
     * <ul>
     *   <li>An index can have one {@code []}, and cannot cover a map.
     *   <li>An empty or null collection gives no entry, so the index does not list that row. A null
     *       element is indexed as null.
     *   <li>A row can have up to 1,000 entries in one index, which together may take 1 MiB. A write
     *       or a build beyond that throws {@link InvalidArgumentException}.
     *   <li>Each added or removed element is a write in the transaction, and in a unique index also
     *       a read. Changing the row's expiry, or another field of the index, rewrites all entries
     *       of the row.
     * </ul>
     *
     * <p><b>Sealed interfaces.</b> The field {@code "payment"} indexes the case, by its name.
     * Select a case by its class: {@code under(Card.class)}. The field {@code
     * "payment.Card.number"} is null in the rows of other cases. A {@code URI} is indexed by its
     * exact text, and a {@code Currency} by its code.
     *
     * <p><b>Letter case.</b> {@code "lower(email)"} and {@code "lower(tags[])"} ignore the letter
     * case of a string, also in the values for {@link Table#getBy} and in the bounds of a listing.
     * The row keeps its spelling. The mapping is that of Unicode 16, letter by letter, on every JDK
     * and in every locale. A letter with an accent differs from the plain letter, and text is not
     * normalized. The German sharp s differs from {@code ss}, and the Turkish dotless i and dotted
     * capital I differ from {@code i}. To match them, store a folded copy of the text, and index
     * that.
     */
    public Builder<K, R> index(String name, String... fields) {
      return addIndex(name, false, fields);
    }

    /**
     * Declares an index in which no two rows may have the same values. A row with a null or an
     * empty {@code Optional} in one of the fields is never a duplicate. The fields are as in {@link
     * #index}; with {@code []}, two rows cannot share an element if they are also equal in the
     * index's other fields. One row may repeat an element.
     */
    public Builder<K, R> uniqueIndex(String name, String... fields) {
      return addIndex(name, true, fields);
    }

    /**
     * Declares that earlier versions of the record lack a field. An {@code Optional} field needs no
     * declaration.
     *
     * <p>All rows that lack the field get the same default, so they could collide in a unique
     * index. {@code open} refuses a default that could cause this, here and in {@link #removed}:
     *
     * <ul>
     *   <li>A default of null is always accepted, because null is never a duplicate.
     *   <li>If the unique index exists already, any other default is refused, unless the index's
     *       other fields are unique by themselves.
     *   <li>A new unique index needs at least one field without such a default, and its build finds
     *       any duplicates. So one {@code open} can add the field {@code tenant} with the default
     *       {@code "main"}, and a unique index on {@code tenant} and {@code email}.
     * </ul>
     *
     * @param defaultValue the field's value in the rows that those versions create. It is stored,
     *     and can never change
     */
    public Builder<K, R> added(String field, @Nullable Object defaultValue) {
      binder.added(field, defaultValue);
      return this;
    }

    /**
     * Declares that a field had another name in earlier versions. Stored rows keep the first name,
     * and neither name can be given to another field.
     *
     * <p>If a record gains a field and lacks a stored field of any type, {@code open} throws {@link
     * SchemaException} until the stored field is declared as renamed or {@linkplain #removed
     * removed}. This holds for {@code Optional} fields, and for queues, too.
     *
     * <p>This declaration also corrects a version that has added {@code to} by mistake, if no index
     * has that field and no row has another value than its default. {@code open} reads all rows to
     * check that. Instances of the mistaken version cannot write meanwhile, nor after a successful
     * check until they open the table again. If the {@code open} is refused, they can write again
     * at once; if its process crashes, after 30 seconds.
     */
    public Builder<K, R> renamed(String from, String to) {
      binder.renamed(from, to);
      return this;
    }

    /**
     * Declares that earlier versions have a field that this version lacks. Stored values stay until
     * {@link Table#eraseRemovedFields}, for a rollback; only a list element that this version
     * edits, or a record that it moves, gets the default. The values return if the name is used
     * again. The schema stores the removal, so later versions may add fields without this
     * declaration.
     *
     * @param defaultValue the field's value in the rows that this version creates: a scalar, null
     *     or an empty collection. A field that has a default keeps it
     */
    public Builder<K, R> removed(String field, @Nullable Object defaultValue) {
      binder.removed(field, defaultValue);
      return this;
    }

    /**
     * Declares that this table takes over the rows of another table of the same store, see {@link
     * Migration}. The first such {@code open} must create this table. Both mappings must be pure
     * functions, and the same in all instances. The keys of the two rows must map to each other.
     *
     * <p>If the {@code open} of {@code old} has created the old table, and nobody has written it,
     * the migration needs no call. It begins in the phase {@code READY}, unless {@link
     * #usesOldTable} or {@link #usesNewTable} says which table the release needs.
     *
     * <p>The two mappings together must not change an old row. To drop a field, declare it as
     * {@linkplain #removed removed} in the old record. To ignore a difference, such as the scale of
     * a decimal, normalize it in the old record's constructor.
     *
     * <p>The new row may hold more than the old one, such as a further field, or the place at which
     * a name is split. A write of the old row keeps those values, unless it changes a field that
     * they map to; a list counts as one value. {@link Migration#rollBack} discards them.
     *
     * @param old the object through which this instance uses the old table
     * @param forward maps an old row to a new one
     * @param backward must give back the very row that {@code forward} has mapped
     * @since 0.11
     */
    public <S extends Record> Builder<K, R> migratedFrom(
        Table<?, S> old,
        Function<? super S, ? extends R> forward,
        Function<? super R, ? extends S> backward) {
      source =
          new Source<>(
              Preconditions.notNull(old, "old"),
              Preconditions.notNull(forward, "forward"),
              Preconditions.notNull(backward, "backward"));
      return this;
    }

    /**
     * Declares that this release uses the old table of its {@linkplain #migratedFrom migration}. If
     * that table lacks rows, {@link #open} throws {@link SchemaException}, and a table from {@link
     * #openInBackground} fails {@link Table#awaitOpen}.
     *
     * @since 0.12
     */
    public Builder<K, R> usesOldTable() {
      use = Use.OLD_TABLE;
      return this;
    }

    /**
     * As {@link #usesOldTable}, for a release that uses this table. In a store that has never had
     * the old table, the migration is complete at once.
     *
     * @since 0.12
     */
    public Builder<K, R> usesNewTable() {
      use = Use.NEW_TABLE;
      return this;
    }

    /**
     * Names the tables that held these rows in earlier releases: all of them, also those of earlier
     * migrations. If the store has one of them, and its migration is not complete, {@link #open}
     * throws {@link SchemaException} and changes nothing. The migrations that this release declares
     * with {@link #migratedFrom} are exempt.
     *
     * @since 0.12
     */
    public Builder<K, R> replaces(String... formerTables) {
      for (String former : Preconditions.notNull(formerTables, "formerTables")) {
        if (Arguments.name(former).equals(name)) {
          throw new InvalidArgumentException("table \"" + name + "\" cannot replace itself");
        }
        replaced.add(former);
      }
      return this;
    }

    /** As {@link #open(ReplicatedKv, Duration)}, with a wait of five minutes. */
    public Table<K, R> open(ReplicatedKv kv) {
      return open(kv, Schema.OPEN_WAIT);
    }

    /**
     * Opens the table, and creates it if necessary. Any number of processes may do so at once.
     *
     * <p>Returns when the declared indexes are ready. A new index is built in small transactions
     * while other processes use the table, so the call takes time in proportion to the rows. The
     * build logs its progress every ten seconds. If it fails or the process dies, the next open
     * continues it. Instances that start together all work on the build, so some steps are done
     * more than once.
     *
     * <p><b>Computed fields.</b> An index holds the values that the rows store. But the record's
     * constructor may compute or normalize a field, for example by trimming a name. This version
     * then reads an older row with a value that differs from the stored one. The build of an index
     * on such a field looks at the stored value:
     *
     * <ul>
     *   <li>If it is absent, null, the default or an empty collection, the build stores the
     *       computed value. That is an ordinary write, which older versions and feeds see. The row
     *       keeps its other fields and its expiry.
     *   <li>If it gives the same entry as the computed value, as with {@code lower()}, the row
     *       stays as it is.
     *   <li>Otherwise the build is refused. The message names the row, the field, and a backfill
     *       that would overwrite such values.
     * </ul>
     *
     * <p>The build is also refused if the constructor would make a different record of the filled
     * row, or if a computed value is too long or a duplicate. It checks all rows before it changes
     * the first one. A row for which the constructor throws is indexed by its stored values.
     *
     * <p>Older versions and the {@code kv} commands, {@code kv tables repair} included, do not run
     * the new constructor, so they write and index values that it has not normalized. Nor is an
     * existing index built again when the constructor changes. To store the computed value in such
     * a row, call {@code update(key, row -> row)}.
     *
     * @param wait how long to wait for the store's first answer, as when the other nodes are still
     *     starting; from 1 ms to 1 hour. All later calls have the timeout of {@code kv}
     * @throws SchemaException if the record, the key or an index does not fit the stored schema; or
     *     as {@link #replaces} and {@link #usesOldTable} say
     * @throws DuplicateKeyException if the rows violate a new unique index, which is then dropped
     * @throws InvalidArgumentException if a field has an unsupported type, or does not exist; or if
     *     the constructor changes a stored value that a new index covers, which is then dropped
     */
    public Table<K, R> open(ReplicatedKv kv, Duration wait) {
      checkUse();
      MigrationLinks links = new MigrationLinks();
      Opened<K, R> table = open(kv, wait, links);
      if (use != Use.UNDECLARED) {
        table.phase.check();
      }
      return new Table<>(Opening.done(table), links, null, null);
    }

    private Opened<K, R> open(ReplicatedKv kv, Duration wait, MigrationLinks links) {
      ReplicatedKv patient = Preconditions.notNull(kv, "kv").withTimeout(wait);
      if (source != null) {
        var _ = source.table.opening.await(wait);
      }
      RenameCorrection renames = new RenameCorrection(kv, name);
      Opened<K, R> table = renames.open(patient, tx -> register(kv, tx, renames, links));
      Migration migration = source == null ? null : source.migrationTo(table.typed());
      IndexBuilder builder = new IndexBuilder(table.store);
      table.indexes.values().forEach(index -> builder.build(index, table.codec));
      builder.deleteDropped();
      RowStore store = table.store.reopened();
      RowStore old = source == null ? null : source.store();
      PhaseCheck phase =
          new PhaseCheck(store, use == Use.NEW_TABLE ? store : use == Use.OLD_TABLE ? old : null);
      if (old != null) {
        phase.afterDeclaration(old);
      }
      return new Opened<>(
          store, table.keys, table.codec, table.rows, table.indexes, migration, phase);
    }

    private void checkUse() {
      if (source == null && use != Use.UNDECLARED) {
        throw new InvalidArgumentException("usesOldTable and usesNewTable need migratedFrom");
      }
    }

    /**
     * Returns the table at once, and {@linkplain #open(ReplicatedKv, Duration) opens} it in another
     * thread, so that a service can start while its cluster is down.
     *
     * <p>Until then, each call of the table first does {@link Table#awaitOpen} with the timeout of
     * {@code kv}. A failed open is retried until the store is closed, unless the rows have made an
     * index build fail. Later changes to this builder have no effect on the table.
     *
     * @throws InvalidArgumentException if a field has an unsupported type, or does not exist
     * @since 0.6
     */
    public Table<K, R> openInBackground(ReplicatedKv kv) {
      Preconditions.notNull(kv, "kv");
      // The checks that need no stored schema.
      checkUse();
      Binding.OfRecord row = (Binding.OfRecord) binder.bind(new Shape());
      PrimaryKey.of(row.field(keyField), keyType);
      declareIndexes(row);
      Builder<K, R> copy = new Builder<>(this);
      MigrationLinks links = new MigrationLinks();
      Opening<Opened<K, R>> opening =
          Opening.start("table", name, kv, () -> copy.open(kv, Schema.OPEN_WAIT, links));
      if (source != null) {
        source.table.links.expect(opening::get);
      }
      return new Table<>(opening, links, null, null);
    }

    private Opened<K, R> register(
        ReplicatedKv kv, Transaction tx, RenameCorrection renames, MigrationLinks links) {
      Schema schema = Schema.readOrCreate(kv, tx, name, "table", () -> false);
      links.noteOpen(schema);
      Binding.OfRecord row = (Binding.OfRecord) renames.bind(tx, schema, binder);
      PrimaryKey<K> key = PrimaryKey.of(row.field(keyField), keyType);
      schema.fix("key", key.signature(), "declare a new table with migratedFrom");
      Succession succession = new Succession(tx, schema);
      if (source != null) {
        var _ = source.store().rawRows.in(tx); // refuses a table of another store
        source.store().schema.requireCurrent(tx);
        succession.migrateFrom(source.store(), use.inNewStore);
      }
      succession.checkReplaced(replaced, source != null);
      Map<String, DeclaredIndex> declared = declareIndexes(row);
      declared.values().forEach(index -> index.checkAgainst(schema));
      schema.checkDefaultsOfUnique(declared.values());
      renames.accept(tx, schema, key::show);
      Schema written = schema.reread(schema.writeIfChanged(tx));
      RowStore store = new RowStore(kv, written, key::show, row::declares, links);
      RowCodec<R> codec = new RowCodec<>(name, type, row, schema.row);
      KvMap<K, R> rows = kv.unregisteredMap(store.rawRows.prefix(), key.codec(), codec);
      return new Opened<>(store, key, codec, rows, declared, null, new PhaseCheck(store, null));
    }

    private Map<String, DeclaredIndex> declareIndexes(Binding.OfRecord row) {
      Map<String, DeclaredIndex> declared = new LinkedHashMap<>();
      indexes.forEach((index, given) ->
          declared.put(index, DeclaredIndex.of(index, given.isUnique, given.fields, row)));
      return declared;
    }

    private Builder<K, R> addIndex(String index, boolean isUnique, String... fields) {
      List<String> paths =
          Arrays.stream(Preconditions.notNull(fields, "fields"))
              .map(field -> Preconditions.notNull(field, "field"))
              .toList();
      if (indexes.containsKey(Arguments.name(index)) || paths.isEmpty()) {
        throw new InvalidArgumentException(
            "index \"" + index + "\" must be declared once, with at least one field");
      }
      indexes.put(index, new Declaration(isUnique, paths));
      return this;
    }
  }
}
