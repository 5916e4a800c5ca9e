// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Commands;
import org.jspecify.annotations.Nullable;

/**
 * The features that all replicas of a group support, as a number. The log raises the level only
 * after each member runs a release that knows the next level, and the level never falls; so it is
 * the same on all replicas, and in each checkpoint. A request that came with level 2 is in no log
 * below level 2.
 */
public final class FeatureLevel {

  /** The level of version 0.1, and of each group that has not been raised yet. */
  public static final int FIRST = 1;

  /** The highest level that this release supports. */
  public static final int NEWEST = Commands.VERSION;

  /**
   * The level that all callers assume. A group rises to it by itself, regardless of holds and of
   * absent members, and writes wait for that. Only stored logs and stores have lower levels.
   */
  public static final int FLOOR = 5;

  private FeatureLevel() {}

  /** The level of the group whose log this store has applied. */
  public static int of(StoreReader store) {
    return decode(store.getRecord(RecordKeys.level()));
  }

  /** The level while entries are applied: the meaning of a command may depend on it. */
  static int of(RaftBatch batch) {
    return decode(batch.getRecord(RecordKeys.level()));
  }

  static void raise(RaftBatch batch, int level) {
    if (level > of(batch)) {
      batch.putRecord(RecordKeys.level(), new byte[] {(byte) level});
    }
  }

  /**
   * Refuses a store that a newer release has written: this release would misread its records.
   *
   * @throws StoreFailedException if its level is above {@link #NEWEST}
   */
  public static void checkKnown(StoreReader store) {
    int level = of(store);
    if (level > NEWEST) {
      throw new StoreFailedException(
          "this release of Kvorum is too old for its group: the group has feature level "
              + level
              + ", but this release knows levels up to "
              + NEWEST
              + "; start the replica with the release that the other replicas run",
          null);
    }
  }

  private static int decode(byte @Nullable [] record) {
    return record == null ? FIRST : record[0];
  }
}
