// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.internal.Fingerprints;
import io.kvorum.records.internal.ValuesByKey;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.table.IndexEntries;
import io.kvorum.records.internal.table.RowStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One check or repair of a table's indexes, while other processes write to it. One thread. */
final class IndexCheck {

  /*
   * Looking up every entry would cost a random read for each. So the first pass only scans: it adds
   * the fingerprint of each entry that a row needs to a bucket, and subtracts that of each stored
   * entry. If a bucket is not zero, a second pass looks up the entries that fall into it.
   *
   * The scans share no snapshot, so they may outlast the retention. A concurrent write merely causes
   * a needless lookup: a check judges entry and row in one snapshot, a repair in one transaction.
   */

  private static final int BUCKETS = 1 << 18;
  private static final int CURSOR_KEYS = 20_000;
  private static final int BATCH_KEYS = 500;
  private static final int BATCH_BYTES = 4 << 20;
  private static final int MAX_UNINDEXED_BYTES = 16 << 20;

  /** In different groups, a row and its entry expire by different clocks. */
  private static final long EXPIRY_SLACK = 10_000L << LOGICAL_BITS;

  /** An entry as a scan has found it, or has computed it from a row. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Entry(byte[] key, byte[] primaryKey, long expireAt, boolean isStored) {}

  private record Judged(int entries, List<Defect> defects) {}

  private final ReplicatedKv kv;
  private final StepLoop loop;
  private final Schema schema;
  private final Function<byte @Nullable [], Schema> reread;
  private final boolean repairs;
  private final Defect.Listener listener;
  private final Rows rows;
  private final RowStore store;
  private final Fingerprints fingerprints = new Fingerprints();
  private final long[] buckets = new long[BUCKETS];
  private final List<Entry> suspects = new ArrayList<>();

  /** The indexes in which some row cannot have its entry. */
  private final Set<String> incomplete = new HashSet<>();

  /** The first missing entries of a check, to find duplicates of which neither is indexed. */
  private final ValuesByKey unindexed = new ValuesByKey(List.of());

  private long unindexedBytes;
  private long scannedKeys;
  private long longestBytes = 1;

  /**
   * @param reread parses the stored schema, and throws if the work must not go on
   */
  IndexCheck(
      ReplicatedKv kv,
      Schema schema,
      Function<byte @Nullable [], Schema> reread,
      boolean repairs,
      Defect.Listener listener) {
    this.kv = kv;
    this.schema = schema;
    this.reread = reread;
    this.repairs = repairs;
    this.listener = listener;
    rows = new Rows(kv, ReadOptions.linearizable(), schema);
    store = rows.store;
    loop = new StepLoop(kv, "the repair of table \"" + schema.name + "\"", BATCH_KEYS, BATCH_BYTES);
  }

  /** Returns the number of rows. */
  long run() {
    long count = compareEntries();
    if (repairs) {
      kv.transact(this::completeBuilds);
    }
    return count;
  }

  /** As {@link #run}, but never changes the schema. */
  long compareEntries() {
    if (schema.isReplaced()) {
      return 0;
    }
    long count = pass(this::checkRow, this::tally);
    if (Arrays.stream(buckets).anyMatch(sum -> sum != 0)) {
      pass(row -> {}, this::suspect);
      judge(suspects);
    }
    return count;
  }

  private long pass(Consumer<KeyValue> onRow, Consumer<Entry> onEntry) {
    scan(
        Index.allEntries(schema.name),
        (entry, expireAt) -> onEntry.accept(new Entry(entry.key(), entry.value(), expireAt, true)));
    return scan(
        rows.range(),
        (row, expireAt) -> {
          onRow.accept(row);
          byte[] primaryKey = store.primaryKey(row.key());
          for (Index index : schema.indexes.values()) {
            Set<Index.Entry> needed =
                IndexEntries.of(schema, index, primaryKey, row.value()).orElse(null);
            if (needed == null || Index.excess(needed, primaryKey).isPresent()) {
              incomplete.add(index.name());
            } else if (repairs || index.isReady()) {
              needed.forEach(
                  entry -> onEntry.accept(new Entry(entry.key(), primaryKey, expireAt, false)));
            }
          }
        });
  }

  /* Ends at the key that is last now, or it might never catch up with rising keys. */
  private long scan(KeyRange range, ObjLongConsumer<KeyValue> visitor) {
    List<KeyValue> last = kv.reverseScan(range, 1);
    KeyRange rest =
        last.isEmpty() ? null : KeyRange.of(range.start(), KeyRange.only(last.get(0).key()).end());
    long before = scannedKeys;
    while (rest != null) {
      try (MvccCursor cursor = CallCursor.of(kv.openCursor(rest))) {
        boolean hasNext = cursor.next();
        for (int i = 0; hasNext && i < CURSOR_KEYS; i++, hasNext = cursor.next()) {
          KeyValue found = loaded(cursor.entry());
          longestBytes = Math.max(longestBytes, found.key().length + found.valueLength());
          visitor.accept(found, cursor.expireAt());
          listener.reached(++scannedKeys);
        }
        rest = hasNext ? KeyRange.of(cursor.key(), rest.end()) : null;
      }
    }
    return scannedKeys - before;
  }

  /* Only a write from outside the table stores a large value. It counts as an empty one. */
  private static KeyValue loaded(KeyValue entry) {
    return entry.isLarge() ? new KeyValue(entry.key(), new byte[0]) : entry;
  }

  private void checkRow(KeyValue entry) {
    Rows.Row row = rows.row(entry);
    String damage;
    try {
      Map<String, Object> fields = row.fields();
      damage =
          Arrays.equals(rows.keyOf(fields), row.key())
              ? null
              : "its key field does not match the key that it is stored under";
      if (entry.valueLength() > MvccStore.MAX_KEY_BYTES / 4 || !schema.isPlain()) {
        rows.draft(fields, null); // refuses values that are too long for an index
      }
    } catch (CodecException | FieldException e) {
      damage = Objects.requireNonNullElse(e.getCause(), e).getMessage();
    }
    if (damage != null) {
      listener.found(new Defect(Defect.Kind.DAMAGED_ROW, "", row.keyText(), damage));
    }
  }

  private void tally(Entry entry) {
    long fingerprint = fingerprint(entry);
    buckets[Math.floorMod(fingerprint, BUCKETS)] += entry.isStored() ? -fingerprint : fingerprint;
  }

  private void suspect(Entry entry) {
    if (buckets[Math.floorMod(fingerprint(entry), BUCKETS)] != 0) {
      suspects.add(entry);
      if (suspects.size() >= Math.min(BATCH_KEYS, BATCH_BYTES / longestBytes)) {
        judge(suspects);
        suspects.clear();
      }
    }
  }

  private long fingerprint(Entry entry) {
    return fingerprints.of(entry.key(), entry.primaryKey(), Codec.int64().encode(entry.expireAt()));
  }

  private void judge(List<Entry> entries) {
    if (!repairs) {
      announce(new Batch(null).judge(entries));
      return;
    }
    for (List<Entry> rest = expiringLast(entries); !rest.isEmpty(); ) {
      List<Entry> waiting = rest;
      Judged judged =
          loop.commit((tx, step) -> {
            List<Entry> some = step.admit(waiting, entry -> longestBytes);
            return new Judged(some.size(), new Batch(tx).judge(some));
          });
      announce(judged.defects());
      rest = rest.subList(judged.entries(), rest.size());
    }
  }

  /* A step that begins with the next row to expire would lose, however small it is. */
  private List<Entry> expiringLast(List<Entry> entries) {
    if (entries.stream().allMatch(entry -> entry.expireAt() == 0)) {
      return entries;
    }
    long soon =
        kv.readTimestamp(Schema.allKeys(schema.name), ReadOptions.linearizable()) + EXPIRY_SLACK;
    ToLongFunction<Entry> lastsUntil =
        entry -> entry.expireAt() == 0 ? soon : Math.min(soon, entry.expireAt());
    return entries.stream().sorted(Comparator.comparingLong(lastsUntil).reversed()).toList();
  }

  private void announce(List<Defect> defects) {
    for (Defect defect : defects) {
      if (!defect.kind().isRepairable()) {
        incomplete.add(defect.index());
      }
      listener.found(defect);
    }
  }

  /* A build that is left unfinished must start again: it may have passed rows that came later. */
  private byte[] completeBuilds(Transaction tx) {
    Schema current = reread.apply(tx.get(store.schemaKey));
    current.indexes.replaceAll((name, index) ->
        index.equals(schema.indexes.get(name)) && !incomplete.contains(name)
            ? index.ready()
            : index);
    tx.scan(Index.allProgressKeys(schema.name), BATCH_KEYS)
        .forEach(progress -> tx.delete(progress.key()));
    return current.writeIfChanged(tx);
  }

  /** Judges suspects in one state of the store. With a transaction, it also corrects them. */
  private final class Batch {
    private final @Nullable Transaction tx;
    private final long readTs;
    private final Map<ByteBuffer, byte @Nullable []> values = new HashMap<>();
    private final List<Defect> defects = new ArrayList<>();

    Batch(@Nullable Transaction tx) {
      this.tx = tx;
      readTs =
          tx != null
              ? tx.readTimestamp()
              : kv.readTimestamp(Schema.allKeys(schema.name), ReadOptions.linearizable());
    }

    List<Defect> judge(List<Entry> entries) {
      fetch(
          Stream.concat(
              Stream.of(store.schemaKey),
              entries.stream()
                  .flatMap(entry -> Stream.of(entry.key(), store.rowKey(entry.primaryKey())))));
      fetch(
          entries.stream()
              .flatMap(entry -> Stream.ofNullable(get(entry.key())))
              .map(store::rowKey));
      Schema current = reread.apply(get(store.schemaKey));
      for (Entry entry : entries) {
        Predicate<String> holds =
            id -> KeyRange.prefix(Index.prefix(schema.name, id)).contains(entry.key());
        Index index =
            current.indexes.values().stream()
                .filter(each -> holds.test(each.id()))
                .findFirst()
                .orElse(null);
        if (entry.isStored() && current.dropped.stream().noneMatch(holds)) {
          judgeStored(current, index, entry);
        } else if (!entry.isStored() && index != null) {
          judgeNeeded(current, index, entry);
        }
      }
      return defects;
    }

    private void judgeStored(Schema current, @Nullable Index index, Entry entry) {
      if (!Arrays.equals(get(entry.key()), entry.primaryKey())) {
        return;
      }
      if (index == null || !confirms(current, index, entry, entry.primaryKey())) {
        if (!isAboutToExpire(entry)) {
          report(Defect.Kind.STALE_ENTRY, index, entry, "");
        }
        if (tx != null) {
          tx.delete(entry.key());
          values.put(ByteBuffer.wrap(entry.key()), null);
        }
      } else if (entry.expireAt() != 0 && expireAt(store.rowKey(entry.primaryKey())) == 0) {
        judgeExpiry(index, entry); // a row that expires is judged from its own side
      }
    }

    private void judgeNeeded(Schema current, Index index, Entry entry) {
      if (!confirms(current, index, entry, entry.primaryKey())) {
        return;
      }
      byte[] owner = get(entry.key());
      if (Arrays.equals(owner, entry.primaryKey())) {
        if (entry.expireAt() != 0) {
          judgeExpiry(index, entry);
        }
        return;
      }
      for (byte[] rival : Arrays.asList(owner, unindexed.get(entry.key()))) {
        if (rival != null && confirms(current, index, entry, rival)) {
          report(Defect.Kind.DUPLICATE, index, entry, keyText(rival));
          return;
        }
      }
      if (!isAboutToExpire(entry)) {
        report(Defect.Kind.MISSING_ENTRY, index, entry, "");
      }
      if (tx != null) {
        put(tx, entry);
      } else if (index.isUnique() && unindexedBytes < MAX_UNINDEXED_BYTES) {
        unindexed.put(entry.key(), entry.primaryKey());
        unindexedBytes +=
            entry.key().length + entry.primaryKey().length + 128; // with the map's share
      }
    }

    private void judgeExpiry(Index index, Entry entry) {
      long difference = expireAt(entry.key()) - expireAt(store.rowKey(entry.primaryKey()));
      if (Math.abs(difference) > EXPIRY_SLACK) {
        report(Defect.Kind.WRONG_EXPIRY, index, entry, "");
      }
      if (difference != 0 && tx != null) {
        put(tx, entry);
      }
    }

    /* A write that has given the row an expiry since the scan has also written its entry. */
    private void put(Transaction writer, Entry entry) {
      if (entry.expireAt() == 0) {
        writer.put(entry.key(), entry.primaryKey());
      } else {
        writer.putWithExpiryOf(entry.key(), entry.primaryKey(), store.rowKey(entry.primaryKey()));
      }
      values.put(ByteBuffer.wrap(entry.key()), entry.primaryKey());
    }

    private boolean isAboutToExpire(Entry entry) {
      return entry.expireAt() != 0 && entry.expireAt() - readTs < EXPIRY_SLACK;
    }

    private boolean confirms(Schema current, Index index, Entry entry, byte[] primaryKey) {
      return IndexEntries.confirms(
          current, index, entry.key(), primaryKey, get(store.rowKey(primaryKey)));
    }

    private void report(Defect.Kind kind, @Nullable Index index, Entry entry, String detail) {
      defects.add(
          new Defect(kind, index == null ? "" : index.name(), keyText(entry.primaryKey()), detail));
    }

    private String keyText(byte[] primaryKey) {
      byte[] key = store.rowKey(primaryKey);
      return rows.row(new KeyValue(key, Objects.requireNonNullElse(get(key), new byte[0])))
          .keyText();
    }

    private byte @Nullable [] get(byte[] key) {
      if (!values.containsKey(ByteBuffer.wrap(key))) {
        fetch(Stream.of(key));
      }
      return values.get(ByteBuffer.wrap(key));
    }

    private void fetch(Stream<byte[]> keys) {
      List<byte[]> wanted =
          keys.filter(key ->
                  key.length <= MvccStore.MAX_KEY_BYTES
                      && !values.containsKey(ByteBuffer.wrap(key)))
              .toList();
      if (!wanted.isEmpty()) {
        wanted.forEach(key -> values.put(ByteBuffer.wrap(key), null));
        for (KeyValue found :
            tx != null ? tx.getAll(wanted) : kv.getAll(wanted, ReadOptions.at(readTs))) {
          values.put(ByteBuffer.wrap(found.key()), loaded(found).value());
        }
      }
    }

    private long expireAt(byte[] key) {
      if (tx != null) {
        return tx.expireAt(key);
      }
      try (MvccCursor cursor =
          CallCursor.of(kv.openCursor(KeyRange.only(key), ReadOptions.at(readTs)))) {
        return cursor.next() ? cursor.expireAt() : 0;
      }
    }
  }
}
