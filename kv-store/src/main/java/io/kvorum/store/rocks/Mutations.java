// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch.Conflict;
import io.kvorum.api.WriteConflictException;
import io.kvorum.store.ConflictCounters;
import io.kvorum.store.codec.VersionBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The check and the effect of one apply, the same for both families. */
final class Mutations {

  private Mutations() {}

  /** Checks everything first, then writes everything into the batch. */
  static void apply(
      PendingBatch batch,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      long startTs,
      long commitTs,
      ConflictCounters conflicts,
      ColdKeys cold) {
    Conflict conflict = // nothing expires
        firstConflict(batch, mutations, readKeys, startTs, startTs, conflicts, cold);
    if (conflict != null) {
      long latest = VersionBytes.commitTs(Objects.requireNonNull(batch.newest(conflict.key())));
      throw new WriteConflictException(conflict.kind(), conflict.key(), startTs, latest);
    }
    if (!mutations.isEmpty()) {
      batch.commitsAt(commitTs);
    }
    for (Mutation mutation : mutations) {
      batch.write(mutation.key(), version(mutation, commitTs));
    }
  }

  /** The first key that has a version above {@code startTs}, or was read and has expired since. */
  static @Nullable Conflict firstConflict(
      PendingBatch batch,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      long startTs,
      long until,
      ConflictCounters conflicts,
      ColdKeys cold) {
    List<byte[]> doubtful = new ArrayList<>();
    for (byte[] key : readKeys) {
      if (!batch.isKnownUnchanged(key, startTs, until)) {
        doubtful.add(key);
      }
    }
    int written = mutations.size();
    ColdKeys.Lookahead ahead =
        cold.lookahead(
            written + doubtful.size(),
            i -> i < written ? mutations.get(i).key() : doubtful.get(i - written));
    for (Mutation mutation : mutations) {
      ahead.next();
      if (hasChanged(
          batch.newest(mutation.key()), startTs, startTs)) { // an overwritten value may expire
        return counted(ConflictKind.WRITE, mutation.key(), conflicts);
      }
    }
    for (byte[] key : doubtful) {
      ahead.next();
      if (hasChanged(batch.newestTimes(key), startTs, until)) {
        return counted(ConflictKind.READ, key, conflicts);
      }
    }
    return null;
  }

  private static boolean hasChanged(byte @Nullable [] newest, long startTs, long until) {
    return newest != null && VersionBytes.isChangeWithin(newest, startTs, until);
  }

  private static Conflict counted(ConflictKind kind, byte[] key, ConflictCounters conflicts) {
    conflicts.add(kind, key);
    return new Conflict(kind, key);
  }

  static byte[] version(Mutation mutation, long commitTs) {
    if (mutation instanceof Mutation.Put put) {
      return VersionBytes.put(commitTs, put.value(), put.expireAt(commitTs));
    }
    return VersionBytes.tombstone(commitTs);
  }
}
