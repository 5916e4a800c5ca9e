// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReadOptions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store's register of who owns which keys. It keeps maps from their neighbours. Thread-safe.
 */
public interface Owners {

  /** What an owner is about to do. Each use needs all that the earlier ones need. */
  enum Use {
    /** Reads values by their keys. */
    GET,
    /** Lists keys, or removes single ones. It needs no right to write. */
    LIST,
    /** Stores values. The owner enters the register. */
    WRITE
  }

  /** Whether this process knows that {@link #admit} would pass. Sends no request. */
  boolean isAdmitted(KeyOwner owner, Use use);

  /**
   * Returns once an owner may use its keys, within the timeout of the store. The body of a
   * transaction may call it.
   *
   * @param options those of the read that is to follow; linearizable for a write
   * @throws InvalidArgumentException if the keys overlap those of another owner, or the stored
   *     records have their components at other places
   */
  void admit(KeyOwner owner, Use use, ReadOptions options);

  /** Makes an asynchronous call after {@link #admit}, and does not wait for either. */
  <T extends @Nullable Object> CompletableFuture<T> admitAsync(
      KeyOwner owner, Use use, ReadOptions options, Supplier<CompletableFuture<T>> call);

  /**
   * To be called before all keys of a map are removed. Always reads the store.
   *
   * @throws InvalidArgumentException if another owner has keys within the prefix
   */
  void checkRemovable(KeyOwner map);

  /** Whether all nodes read the scale of a decimal value, as far as the last admission has seen. */
  boolean keepsScale();
}
