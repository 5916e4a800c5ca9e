// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.txn;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.api.Transaction;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.store.ArgumentChecks;
import java.util.Optional;
import java.util.UUID;

/**
 * Tells stores apart. Two replicas are of the same store if their group has the same name and the
 * same history. The name alone decides while a history is not known. Thread-safe.
 */
public final class StoreId {

  private final UUID group;
  private final CheckpointableStore replica;
  private final boolean isSharded;

  /** Of one group. */
  public StoreId(UUID group, CheckpointableStore replica) {
    this(group, replica, false);
  }

  private StoreId(UUID group, CheckpointableStore replica, boolean isSharded) {
    this.group = group;
    this.replica = replica;
    this.isSharded = isSharded;
  }

  /** Of the store over several groups whose routes this group holds. */
  public StoreId sharded() {
    return new StoreId(group, replica, true);
  }

  /** See {@link io.kvorum.api.ReplicatedKv#owns}. */
  public boolean owns(Transaction transaction) {
    ArgumentChecks.notNull(transaction, "transaction");
    StoreId other = RunningBody.storeOf(transaction);
    if (other == null || other == this) {
      return true;
    }
    return group.equals(other.group)
        && isSharded == other.isSharded
        && history().flatMap(own -> other.history().map(own::equals)).orElse(true);
  }

  private Optional<UUID> history() {
    try {
      return Lineage.of(replica).current().map(Lineage.History::id);
    } catch (IllegalStateException | KvException e) {
      return Optional.empty(); // the replica is closed or has failed; its maps outlive it
    }
  }
}
