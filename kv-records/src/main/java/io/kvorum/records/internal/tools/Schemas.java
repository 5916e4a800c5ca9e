// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.records.internal.Arguments;
import io.kvorum.records.internal.CommitTimes;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.table.BackfillState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds the tables and queues of a store. Thread-safe, and holds no resources. */
public record Schemas(ReplicatedKv kv, ReadOptions options) {

  private static final int MAX_SCAN_KEYS = 512;
  private static final int SCAN_BYTES = 256 << 10;
  private static final Duration IDLE_BUILD = Duration.ofMinutes(1);

  /** The tables and queues of a store, with linearizable reads. */
  public static Schemas of(ReplicatedKv kv) {
    return new Schemas(kv, ReadOptions.linearizable());
  }

  /** All tables and queues, see {@link #search}. */
  public List<Description> list() {
    return search(KeyRange.all(), any -> true, Integer.MAX_VALUE, Integer.MAX_VALUE).found();
  }

  /** The same with other reads than linearizable ones, such as at an earlier timestamp. */
  public Schemas with(ReadOptions other) {
    return new Schemas(kv, other);
  }

  /**
   * Searches for tables and queues. A scan skips all keys that share their text up to the first
   * slash, so most stores need few scans. Many keys without a common prefix need one scan for every
   * few hundred.
   *
   * @param maxScans counts only the scans that meet no table or queue
   */
  public Search search(KeyRange keys, Predicate<Description> wanted, int maxFound, int maxScans) {
    List<Description> found = new ArrayList<>();
    byte[] from = keys.start();
    int limit = 1;
    for (int scans = 0; scans < maxScans; ) {
      KeyRange rest = keys.intersection(KeyRange.from(from));
      List<KeyValue> page = rest.isEmpty() ? List.of() : scan(rest, limit);
      List<Description> owners = owners(page.stream().map(KeyValue::key).toList());
      scans += owners.isEmpty() ? 1 : 0;
      owners.stream().filter(wanted).forEach(found::add);
      if (found.size() > maxFound) {
        return new Search(found.subList(0, maxFound), found.get(maxFound).keys().start());
      }
      boolean isFull = page.stream().mapToLong(Schemas::bytesOf).sum() >= SCAN_BYTES;
      from =
          page.size() < limit && !isFull ? null : siblings(page.get(page.size() - 1).key()).end();
      if (from == null) {
        return new Search(found, null);
      }
      // Longer scans pay only while skipping does not, and while the values are short.
      boolean grows =
          !isFull
              && (limit == 1
                  || !Arrays.equals(siblings(page.get(limit / 2 - 1).key()).end(), from));
      limit = grows ? Math.min(2 * limit, MAX_SCAN_KEYS) : Math.max(1, limit / 2);
    }
    return new Search(found, from);
  }

  /* Ends early at SCAN_BYTES. A client's cursor fetches a whole page, too much for one key. */
  private List<KeyValue> scan(KeyRange range, int limit) {
    if (limit <= 2) {
      return kv.scan(range, limit, options);
    }
    List<KeyValue> page = new ArrayList<>();
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(range, options))) {
      for (long bytes = 0; page.size() < limit && bytes < SCAN_BYTES && cursor.next(); ) {
        KeyValue entry = cursor.entry();
        page.add(entry);
        bytes += bytesOf(entry);
      }
    }
    return page;
  }

  private static long bytesOf(KeyValue entry) {
    return entry.key().length + entry.valueLength();
  }

  /** A range around a key in which all keys have the same owner, or none. */
  private static KeyRange siblings(byte[] key) {
    int length = Arguments.nameLength(key);
    return length == key.length
        ? KeyRange.only(key)
        : KeyRange.prefix(Arrays.copyOf(key, length + 1));
  }

  /** The table or queue with this name. */
  public Optional<Description> describe(String name) {
    return schemaEntry(name).flatMap(this::describe);
  }

  /** The table or queue whose schema this entry is, as in a file or a backup. Reads nothing. */
  public Optional<Description> describe(KeyValue entry) {
    return nameOf(entry.key())
        .filter(name -> !entry.isLarge() && Arrays.equals(entry.key(), Schema.key(name)))
        .flatMap(name -> Schema.describe(name, entry.value()));
  }

  /** The name of the only table or queue that could own this key. Reads nothing. */
  public Optional<String> nameOf(byte[] key) {
    int length = Arguments.nameLength(key);
    return length > 0 && length < key.length && key[length] == '/'
        ? Optional.of(new String(key, 0, length, UTF_8))
        : Optional.empty();
  }

  /** The key of the schema of a table or queue with this name. Reads nothing. */
  public byte[] schemaKey(String name) {
    return Schema.key(name);
  }

  /** The tables and queues that own any of these keys, in one read. */
  public List<Description> owners(Collection<byte[]> keys) {
    List<byte[]> schemas =
        keys.stream().flatMap(key -> nameOf(key).stream()).distinct().map(Schema::key).toList();
    return schemas.isEmpty()
        ? List.of()
        : kv.getAll(schemas, options).stream().flatMap(entry -> describe(entry).stream()).toList();
  }

  /** The indexes of a table that are not ready, and whose build has been idle for a minute. */
  public List<String> stoppedBuilds(Description table, Instant now) {
    if (table.indexes().stream().allMatch(Description.Index::isReady)) {
      return List.of();
    }
    Instant since = now.minus(IDLE_BUILD);
    return schema(table.name(), false).stream()
        .flatMap(schema -> schema.indexes.values().stream())
        .filter(index ->
            !index.isReady()
                && !wasWritten(index.progressKey(), since)
                && !wasWritten(Schema.key(table.name()), since))
        .map(Index::name)
        .toList();
  }

  /** The backfills of a table, by name. */
  public List<Description.Backfill> backfills(Description table) {
    return kv.entries(table.backfillKeys()).with(options).stream()
        .flatMap(entry -> backfill(table, entry).stream())
        .toList();
  }

  private static Optional<Description.Backfill> backfill(Description table, KeyValue entry) {
    int prefix = Description.backfillKey(table.name(), "").length;
    String name = new String(entry.key(), UTF_8).substring(prefix);
    return BackfillState.of(entry)
        .map(state -> new Description.Backfill(name, state.rows(), state.isComplete()));
  }

  private boolean wasWritten(byte[] key, Instant since) {
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(KeyRange.only(key), options))) {
      return cursor.next() && CommitTimes.millisOf(cursor.commitTs()) > since.toEpochMilli();
    }
  }

  /**
   * The rows of a table. A closed table can be read, but not through an index.
   *
   * @throws io.kvorum.api.InvalidArgumentException if there is no such table
   * @throws io.kvorum.records.SchemaException if it lacks rows because of a migration
   */
  public Rows rows(String table) {
    return new Rows(kv, options, table(table).checkHasAllRows());
  }

  /** The rows of the table whose schema this entry is, as in a file. Reads nothing. */
  public Rows rows(KeyValue schema) {
    return new Rows(kv, options, parse(schema));
  }

  /**
   * Prepares the import of the table or queue whose schema this entry is. Reads nothing.
   *
   * @param command see {@link Description#closingCommand}
   */
  public ImportMark importMark(KeyValue entry, String... command) {
    return new ImportMark(kv, parse(entry), command);
  }

  private Schema parse(KeyValue entry) {
    return Schema.parse(nameOf(entry.key()).orElseThrow(), entry.value());
  }

  /**
   * Compares the ready indexes of a table with its rows, while the application may write. Memory
   * does not grow with the table.
   *
   * @return the number of rows
   */
  public long check(String table, Defect.Listener listener) {
    Schema schema = table(table).checkOpen();
    return new IndexCheck(kv, schema, schema::reread, false, listener).run();
  }

  /**
   * As {@link #check}, but corrects the index entries, and completes unfinished builds.
   *
   * @param reopens whether to take a closed table over from its undo, and open it as it is
   */
  public long repair(String table, boolean reopens, Defect.Listener listener) {
    Schema schema = table(table);
    if (!reopens || !schema.describe().isClosed()) {
      return new IndexCheck(kv, schema.checkOpen(), schema::reread, true, listener).run();
    }
    ClosingMark closure = new ClosingMark(kv, table, schema.describe().closure());
    closure.take(schema::wasReadFrom, schema);
    long rows = closure.repair(schema, listener);
    closure.release(Schema::openBytes);
    return rows;
  }

  /**
   * Plans the undo of a table or queue. Reads nothing.
   *
   * @param command see {@link Description#closingCommand}
   */
  public Reversal reversal(
      String name, Reversal.History schemas, boolean overwrites, String... command) {
    return new Reversal(kv, name, schemas, overwrites, command);
  }

  private Schema table(String name) {
    return schema(name, false)
        .orElseThrow(() -> new InvalidArgumentException("there is no table " + name));
  }

  /**
   * The jobs of a queue. A closed queue can be read.
   *
   * @throws io.kvorum.api.InvalidArgumentException if there is no such queue
   */
  public Jobs queue(String name) {
    return new Jobs(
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

  /**
   * The result of a search.
   *
   * @param found in the order of their keys
   * @param next the key at which the search has stopped at a limit; null if it has not
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Search(List<Description> found, byte @Nullable [] next) {

    public boolean isComplete() {
      return next == null;
    }
  }
}
