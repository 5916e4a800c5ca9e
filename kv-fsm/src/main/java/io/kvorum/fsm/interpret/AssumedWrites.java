// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks a transaction that has read some keys as other transactions were about to leave them. Such
 * a key is compared by value and expiry instead of by timestamp. If both are equal, the transaction
 * would read the same now, however the key got that value.
 */
public final class AssumedWrites {

  /** How many writes a transaction may assume. */
  public static final int MOST = 64;

  private AssumedWrites() {}

  /** Whether the effect of a write is known before its commit. */
  public static boolean canBeAssumed(Mutation write) {
    return write instanceof Mutation.Delete
        || (write instanceof Mutation.Put put && put.timeToLiveMillis() == 0);
  }

  /** The first conflict on a single key of such a transaction; null: there is none. */
  static RaftBatch.@Nullable Conflict firstConflict(
      RaftBatch batch, TransactionRequest transaction, long now) {
    Set<byte[]> assumed = checkedKeys(transaction);
    // Nothing has changed since now: this only refuses bad keys and values.
    RaftBatch.Conflict _ =
        batch.firstConflict(transaction.mutations(), transaction.readKeys(), now, now);
    var _ = batch.firstConflict(transaction.assumed(), List.of(), now, now);
    for (Mutation write : transaction.assumed()) {
      if (!holds(batch, write, now)) {
        return new RaftBatch.Conflict(ConflictKind.READ, write.key());
      }
    }
    return batch.firstConflict(
        transaction.mutations().stream().filter(write -> !assumed.contains(write.key())).toList(),
        transaction.readKeys().stream().filter(key -> !assumed.contains(key)).toList(),
        transaction.startTs(),
        now);
  }

  /* As read keys, the assumed writes meet locks and moves like any other. */
  private static Set<byte[]> checkedKeys(TransactionRequest transaction) {
    if (transaction.assumed().size() > MOST) {
      throw new InvalidArgumentException("a transaction can assume at most " + MOST + " writes");
    }
    Set<byte[]> read = new TreeSet<>(Arrays::compareUnsigned);
    read.addAll(transaction.readKeys());
    Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    for (Mutation write : transaction.assumed()) {
      if (!canBeAssumed(write) || !read.contains(write.key())) {
        throw new InvalidArgumentException(
            "an assumed write must be a delete, or a put without a time to live, of a read key");
      }
      keys.add(write.key());
    }
    return keys;
  }

  private static boolean holds(RaftBatch batch, Mutation write, long now) {
    byte[] key = write.key();
    if (batch.largeAt(key, now) != null) {
      return false;
    }
    if (!(write instanceof Mutation.Put put)) {
      return batch.getAt(key, now) == null;
    }
    return Arrays.equals(put.value(), batch.getAt(key, now))
        && put.expireAt() == batch.expiryAt(key, now);
  }
}
