// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * What the records of a key will say once prefix deletes have written their tombstones. Each list
 * of deletes is in the order of their commit. The answers are the same if the key has some of these
 * tombstones already.
 */
final class Overlay {
  private Overlay() {}

  /** Whether a read at {@code readTs}, which this version decides, finds nothing. */
  static boolean hides(List<PrefixDelete> deletes, byte[] key, byte[] version, long readTs) {
    for (PrefixDelete delete : deletes) {
      if (delete.hides(key, VersionBytes.commitTs(version), readTs)) {
        return true;
      }
    }
    return false;
  }

  /** The newest version, given the stored one. */
  static byte[] newest(List<PrefixDelete> deletes, byte[] key, byte[] stored) {
    for (PrefixDelete delete : deletes) {
      boolean visible = VersionBytes.commitTs(stored) <= delete.commitTs();
      if (visible && delete.covers(key) && VersionBytes.isLiveAt(stored, delete.commitTs())) {
        return VersionBytes.tombstone(delete.commitTs()); // what comes after finds the key dead
      }
    }
    return stored;
  }

  /** The timestamps of the tombstones that the key lacks, given its stored newest version. */
  static NavigableSet<Long> tombstones(
      List<PrefixDelete> deletes, RecordReader records, byte[] key, byte[] stored) {
    NavigableSet<Long> lacking = new TreeSet<>();
    PendingVersions versions = new PendingVersions(records, key, stored);
    for (PrefixDelete delete : deletes) {
      if (versions.isDeletedBy(delete)) {
        versions.add(VersionBytes.tombstone(delete.commitTs()));
        lacking.add(delete.commitTs());
      }
    }
    return lacking;
  }
}
