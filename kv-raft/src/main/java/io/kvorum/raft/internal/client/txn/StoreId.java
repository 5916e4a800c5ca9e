// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Transaction;
import io.kvorum.api.internal.call.Preconditions;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells stores apart. Two replicas are of the same store if their group has the same name and the
 * same history. The name alone decides while a history is not known. Thread-safe.
 */
public final class StoreId {

  private final UUID group;
  private final Supplier<@Nullable UUID> history;
  private final boolean isSharded;

  /**
   * The id of one group's store.
   *
   * @param history gives its id, also after the replica has closed; null while it is not known
   */
  public StoreId(UUID group, Supplier<@Nullable UUID> history) {
    this(group, history, false);
  }

  private StoreId(UUID group, Supplier<@Nullable UUID> history, boolean isSharded) {
    this.group = group;
    this.history = history;
    this.isSharded = isSharded;
  }

  /** The id of the store over several groups whose routes this group holds. */
  public StoreId sharded() {
    return new StoreId(group, history, true);
  }

  /** See {@link io.kvorum.api.ReplicatedKv#owns}. */
  public boolean owns(Transaction transaction) {
    Preconditions.notNull(transaction, "transaction");
    StoreId other = CurrentTransaction.storeOf(transaction.internals());
    if (other == null || other == this) {
      return true;
    }
    return group.equals(other.group)
        && isSharded == other.isSharded
        && history().flatMap(own -> other.history().map(own::equals)).orElse(true);
  }

  /** Whether both are known to be one store, so that their timestamps mean the same. */
  boolean isCertainly(StoreId other) {
    return other == this
        || (group.equals(other.group)
            && isSharded == other.isSharded
            && history().isPresent()
            && history().equals(other.history()));
  }

  private Optional<UUID> history() {
    return Optional.ofNullable(history.get());
  }
}
