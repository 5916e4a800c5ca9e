// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.CallCursor;
import io.kvorum.records.internal.Catalog;
import io.kvorum.records.internal.Defect;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Jobs;
import io.kvorum.records.internal.Reservation;
import io.kvorum.records.internal.Reversal;
import io.kvorum.records.internal.Rows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Finds tables and queues by their schemas. The store has no list of them. */
record StoredCatalog(ReplicatedKv kv, ReadOptions options) implements Catalog {

  /** The bits of a timestamp below its milliseconds. */
  static final int LOGICAL_BITS = 16;

  private static final int MAX_SCAN_KEYS = 512;
  private static final int SCAN_BYTES = 256 << 10;
  private static final Duration IDLE_BUILD = Duration.ofMinutes(1);

  @Override
  public Catalog with(ReadOptions other) {
    return new StoredCatalog(kv, other);
  }

  @Override
  public Search search(int maxScans) {
    List<Description> found = new ArrayList<>();
    byte[] from = null;
    int limit = 1;
    for (int scans = 0; scans < maxScans; scans++) {
      List<KeyValue> page = kv.scan(KeyRange.from(from), limit, options);
      found.addAll(owners(page.stream().map(KeyValue::key).toList()));
      from = page.size() < limit ? null : siblings(page.get(limit - 1).key()).end();
      if (from == null) {
        return new Search(found, true);
      }
      // Longer scans pay only while skipping does not, and while the values are short.
      boolean grows =
          (limit == 1 || !Arrays.equals(siblings(page.get(limit / 2 - 1).key()).end(), from))
              && page.stream().mapToLong(KeyValue::valueLength).sum() < SCAN_BYTES;
      limit = grows ? Math.min(2 * limit, MAX_SCAN_KEYS) : Math.max(1, limit / 2);
    }
    return new Search(found, false);
  }

  /** A range around a key in which all keys have the same owner, or none. */
  private static KeyRange siblings(byte[] key) {
    int length = Arguments.nameLength(key);
    return length == key.length
        ? KeyRange.only(key)
        : KeyRange.prefix(Arrays.copyOf(key, length + 1));
  }

  @Override
  public Optional<Description> describe(String name) {
    return schemaEntry(name).flatMap(this::describe);
  }

  @Override
  public Optional<Description> describe(KeyValue entry) {
    return nameOf(entry.key())
        .filter(name -> !entry.isLarge() && Arrays.equals(entry.key(), Schema.key(name)))
        .flatMap(name -> Schema.describe(name, entry.value()));
  }

  @Override
  public Optional<String> nameOf(byte[] key) {
    int length = Arguments.nameLength(key);
    return length > 0 && length < key.length && key[length] == '/'
        ? Optional.of(new String(key, 0, length, UTF_8))
        : Optional.empty();
  }

  @Override
  public byte[] schemaKey(String name) {
    return Schema.key(name);
  }

  @Override
  public List<Description> owners(Collection<byte[]> keys) {
    List<byte[]> schemas =
        keys.stream().flatMap(key -> nameOf(key).stream()).distinct().map(Schema::key).toList();
    return schemas.isEmpty()
        ? List.of()
        : kv.getAll(schemas, options).stream().flatMap(entry -> describe(entry).stream()).toList();
  }

  @Override
  public List<String> stoppedBuilds(Description table, Instant now) {
    if (table.indexes().stream().allMatch(Description.Index::isReady)) {
      return List.of();
    }
    Instant since = now.minus(IDLE_BUILD);
    return schema(table.name(), false).stream()
        .flatMap(schema -> schema.indexes.values().stream())
        .filter(
            index ->
                !index.isReady()
                    && !wasWritten(index.progressKey(), since)
                    && !wasWritten(Schema.key(table.name()), since))
        .map(Index::name)
        .toList();
  }

  private boolean wasWritten(byte[] key, Instant since) {
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(KeyRange.only(key), options))) {
      return cursor.next() && cursor.commitTs() >>> LOGICAL_BITS > since.toEpochMilli();
    }
  }

  @Override
  public Rows rows(String table) {
    return new StoredRows(kv, options, table(table));
  }

  @Override
  public Rows rows(KeyValue schema) {
    return new StoredRows(kv, options, parse(schema));
  }

  @Override
  public Reservation reservation(KeyValue entry) {
    Schema schema = parse(entry);
    return new Closure(kv, schema.name, Description.Closure.IMPORT).reservation(schema);
  }

  private Schema parse(KeyValue entry) {
    return Schema.parse(nameOf(entry.key()).orElseThrow(), entry.value());
  }

  @Override
  public long check(String table, Defect.Listener listener) {
    Schema schema = table(table).checkOpen();
    return new IndexCheck(kv, schema, schema::reread, false, listener).run();
  }

  @Override
  public long repair(String table, boolean reopens, Defect.Listener listener) {
    Schema schema = table(table);
    if (!reopens || !schema.describe().isClosed()) {
      return new IndexCheck(kv, schema.checkOpen(), schema::reread, true, listener).run();
    }
    Closure closure = new Closure(kv, table, schema.describe().closure());
    closure.take(schema::wasReadFrom, schema);
    long rows = closure.repair(schema, listener);
    closure.release(Schema::openBytes);
    return rows;
  }

  @Override
  public Reversal reversal(String name, Reversal.History schemas, boolean overwrites) {
    return new SchemaReversal(kv, name, schemas, overwrites);
  }

  private Schema table(String name) {
    return schema(name, false)
        .orElseThrow(() -> new InvalidArgumentException("there is no table " + name));
  }

  @Override
  public Jobs queue(String name) {
    return new StoredJobs(
        kv,
        options,
        schema(name, true)
            .orElseThrow(() -> new InvalidArgumentException("there is no queue " + name)));
  }

  /** The schema of a table or queue, even of a closed one. */
  private Optional<Schema> schema(String name, boolean isQueue) {
    return schemaEntry(name)
        .filter(entry -> describe(entry).filter(found -> found.isQueue() == isQueue).isPresent())
        .map(entry -> Schema.parse(name, entry.value()));
  }

  private Optional<KeyValue> schemaEntry(String name) {
    return kv.getAll(List.of(Schema.key(name)), options).stream().findFirst();
  }
}
