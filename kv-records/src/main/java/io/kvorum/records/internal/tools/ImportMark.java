// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.schema.Schema;

/** Keeps a table or queue closed while an import writes its keys. Writing its schema opens it. */
public final class ImportMark {

  private static final Description.Closure KIND = Description.Closure.IMPORT;

  private final ReplicatedKv kv;
  private final Schema schema;
  private final ClosingMark mark;

  ImportMark(ReplicatedKv kv, Schema schema, String... command) {
    this.kv = kv;
    this.schema = schema;
    mark = new ClosingMark(kv, schema.name, KIND, command);
  }

  /**
   * Stores a closed schema. Throws if a schema exists, unless another import has closed it.
   *
   * @param isStored whether this schema was read from the store, where it may still be open
   */
  public void acquire(Transaction tx, boolean isStored) {
    byte[] key = Schema.key(schema.name);
    byte[] stored = tx.get(key);
    if (stored != null
        && !(isStored && schema.wasReadFrom(stored))
        && Schema.describe(schema.name, stored)
            .filter(found -> found.closure() == KIND)
            .isEmpty()) {
      throw new SchemaException(
          schema.name,
          "cannot import: a table or queue with this name was created after the import started");
    }
    tx.put(key, mark.on(schema));
  }

  /** Repairs the indexes of the table, and opens it. Returns the timestamp of that commit. */
  public long openRepaired(Defect.Listener listener) {
    mark.repair(schema, listener);
    return mark.release(Schema::openBytes);
  }

  /**
   * Deletes the imported index entries that have no row, and gives the others their rows' expiry.
   */
  public void correctEntries() {
    if (!schema.indexes.isEmpty()) {
      new IndexCheck(kv, schema, mark::check, true, defect -> {}).compareEntries();
    }
  }

  /** Throws if another command has taken over. */
  public void checkOwner(Transaction tx) {
    mark.check(tx.get(Schema.key(schema.name)));
  }
}
