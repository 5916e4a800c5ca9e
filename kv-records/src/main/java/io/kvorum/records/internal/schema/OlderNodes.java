// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.api.internal.StoreInternals;
import java.util.List;

/**
 * Keeps a table usable for the instances that still run a release before 0.8. This check knows only
 * the nodes that answer. The indexes do not rely on it: those releases refuse the schema's format.
 */
public final class OlderNodes {

  private OlderNodes() {}

  /** Refuses an index with {@code []} or {@code lower()} if it would lock out such a node. */
  public static void checkNoneIsLockedOut(ReplicatedKv kv, String table, String index) {
    byte[] stored = kv.get(Schema.key(table));
    if (stored != null && !Schema.parse(table, stored).isPlain()) {
      return;
    }
    List<String> older = StoreInternals.of(kv).nodesWithoutTableFormat(2);
    if (!older.isEmpty()) {
      throw new UpgradeIncompleteException(
          "index \""
              + index
              + "\" of table \""
              + table
              + "\" has [] or lower(), which the release of Kvorum on "
              + String.join(", ", older)
              + " cannot maintain. First deploy 0.8 or later without this index to all nodes and"
              + " clients; nothing was written",
          older);
    }
  }
}
