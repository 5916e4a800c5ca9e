// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.internal.Catalog;

/**
 * The entry point of Kvorum's own tools. It is not part of the promised API.
 *
 * @hidden
 */
public final class Catalogs {

  private Catalogs() {}

  /** Returns the tables and queues of a store. */
  public static Catalog of(ReplicatedKv kv) {
    return new StoredCatalog(kv, ReadOptions.linearizable());
  }
}
