// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.StaleSnapshotException;
import io.kvorum.api.internal.listing.RangeReader;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.schema.Schema;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The stored schema, as one open table sees it. Caches the parsed schema, and refuses a call that
 * the stored schema no longer allows. Thread-safe.
 */
public final class SchemaGuard {
  private final ReplicatedKv kv;
  private final String name;
  private final byte[] schemaKey;
  private final Predicate<List<String>> declares;

  /** The schema that the table was opened with. Writes need all its fields and indexes. */
  private final Schema opened;

  /** The last schema that was found to have them. */
  private volatile Schema lastWritable;

  /** Never that of a pending write, which may be lost. */
  private volatile Schema lastSeen;

  /** Saves parsing the schema. It is used only if its bytes are the ones that a call has read. */
  private volatile Schema lastParsed;

  /** Whether the writer has taken up a removed field, and the schema may not know that yet. */
  private volatile boolean revives;

  /**
   * A bit for each of the last eight reads of a row that missed it. Only a hint, so it may race.
   */
  private byte misses;

  /**
   * @param declares whether the writer's record has the field at a path
   * @param isVersion false for a tool, which has no record
   */
  SchemaGuard(ReplicatedKv kv, Schema schema, Predicate<List<String>> declares, boolean isVersion) {
    revives = isVersion && schema.row.removedButDeclared(List.of(), declares).findAny().isPresent();
    this.kv = kv;
    this.declares = declares;
    name = schema.name;
    schemaKey = Schema.key(name);
    opened = schema.resumed();
    lastWritable = opened;
    lastParsed = schema;
    lastSeen = schema;
  }

  /** A guard that treats the last schema seen as the one that the table was opened with. */
  SchemaGuard reopened() {
    return new SchemaGuard(kv, lastSeen, declares, revives);
  }

  /** The schema that some call has read last. It may be outdated. */
  Schema lastSeen() {
    return lastSeen;
  }

  /** Reads the newest schema. */
  Schema newest() {
    return parse(kv.get(schemaKey, ReadOptions.linearizable()));
  }

  /** Whether a read of a row should fetch the schema too, which it needs if it misses. */
  public boolean expectsMiss() {
    return misses != 0;
  }

  public void noteRead(boolean isMiss) {
    if (isMiss || misses != 0) { // a table without misses shares no written field between threads
      misses = (byte) (misses << 1 | (isMiss ? 1 : 0));
    }
  }

  /** The schema that a transaction sees. The caller must not change it. */
  Schema read(Transaction tx) {
    byte[] stored = tx.get(schemaKey);
    return tx.internals().isPending(schemaKey) ? parseUnconfirmed(stored) : parse(stored);
  }

  /** The schema with these bytes. The caller must not change it. */
  Schema parse(byte @Nullable [] stored) {
    Schema schema = parseUnconfirmed(stored);
    if (!schema.equals(lastSeen)) {
      lastSeen = schema;
    }
    return schema;
  }

  /** As {@link #parse}, for bytes that may be those of a pending write. */
  Schema parseUnconfirmed(byte @Nullable [] stored) {
    Schema schema = lastParsed;
    if (!schema.wasReadFrom(stored)) {
      schema = lastSeen.reread(stored);
      lastParsed = schema;
    }
    return schema.checkOpen();
  }

  /**
   * Checks the schema in the state that a reader shows. Unlike a write, a read of rows goes on in a
   * closed table, and may see a moment before the table existed, unless a migration has brought its
   * rows from another table.
   */
  Schema checkRead(RangeReader reader) {
    KeyValue entry = reader.entries(List.of(schemaKey)).get(0);
    return checkEntry(
        entry,
        reader instanceof RangeReader.OfTransaction of
            && of.transaction().internals().isPending(schemaKey));
  }

  Schema checkEntry(@Nullable KeyValue entry, boolean isPending) {
    Schema seen = lastSeen;
    byte[] stored = entry == null ? null : entry.value();
    if (seen.wasReadFrom(stored)) {
      return seen.checkHasAllRows();
    }
    Schema schema = stored == null ? null : Schema.parse(name, stored);
    if (schema == null || !schema.continues(seen)) {
      byte[] newest = kv.get(schemaKey, ReadOptions.linearizable());
      if (newest == null || !Schema.parse(name, newest).continues(seen)) {
        throw seen.deleted();
      } else if (seen.incoming != null && !seen.incoming.hasNeededNoCall()) {
        throw new SchemaException(
            name,
            "the table did not exist at the read timestamp; its rows were in table \""
                + seen.incoming.from()
                + "\"");
      }
      return seen.checkHasAllRows();
    } else if (!isPending && !schema.describe().isClosed()) {
      lastSeen = schema;
    }
    return schema.checkHasAllRows();
  }

  /** Makes a transaction run again if its snapshot may lack the table or its new indexes. */
  public void requireCurrent(Transaction tx) {
    byte[] seen = tx.get(schemaKey);
    if (!opened.wasReadFrom(seen)
        && !Arrays.equals(seen, kv.get(schemaKey, ReadOptions.linearizable()))) {
      throw StaleSnapshotException.failure(
          "the transaction must be retried, because it began before table \""
              + name
              + "\" was opened");
    }
  }

  /** As {@link #read}, but refuses a schema that was put back to before the table was opened. */
  Schema readToWrite(Transaction tx) {
    if (revives) {
      reviveFields(tx);
    }
    Schema schema = read(tx);
    if (schema.equals(lastWritable)) {
      return schema;
    }
    if (schema.lostSince(opened, declares).isEmpty()) {
      lastWritable = schema;
      return schema;
    } else if (RenameCorrection.isAbandoned(tx, schema)) {
      change(tx, Schema::resume);
      return readToWrite(tx);
    }
    // If the transaction has merely begun before the open, it will conflict and run again.
    Schema newest = newest();
    Optional<String> lost = newest.lostSince(opened, declares);
    if (lost.isPresent() && isLostByRename(newest)) {
      throw new SchemaException(
          name,
          "cannot write: another version declares "
              + lost.get()
              + " as the new name of an older field. Writes go on if the rows refute that;"
              + " otherwise restart this instance, or open the table again");
    } else if (lost.isPresent()) {
      throw new SchemaException(
          name,
          "cannot write: the schema was reverted to an older version without "
              + lost.get()
              + ", which this instance needs; restart this instance, or open the table again");
    }
    return newest;
  }

  private void reviveFields(Transaction tx) {
    if (read(tx).row.removedButDeclared(List.of(), declares).findAny().isPresent()) {
      change(
          tx,
          schema ->
              schema
                  .row
                  .removedButDeclared(List.of(), declares)
                  .forEach(field -> field.isRemoved = false));
    } else if (!tx.internals().isPending(schemaKey)) {
      revives = false;
    }
  }

  private boolean isLostByRename(Schema schema) {
    return schema.lostSince(opened, path -> false).isEmpty();
  }

  Schema change(Transaction tx, Consumer<Schema> change) {
    Schema schema = lastSeen.reread(tx.get(schemaKey));
    change.accept(schema);
    schema.writeIfChanged(tx);
    return schema;
  }
}
