// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.Owners;
import io.kvorum.api.internal.Owners.Use;
import io.kvorum.api.internal.ReadOnlyKv;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.DefaultRead;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Passes the calls of one map or counter through the register of {@link Owners}. Thread-safe.
 *
 * @param owner null for keys that are not checked: those of raw calls, and those that a table, a
 *     queue or Kvorum itself reads as a map
 */
record Ownership(@Nullable KeyOwner owner, @Nullable Owners owners) {

  static final Ownership NONE = new Ownership(null, null);

  static Ownership of(ReplicatedKv kv, KeyOwner owner) {
    return new Ownership(owner, StoreInternals.of(kv).owners());
  }

  /** Admits a use, and returns the store for its call. Both together have one timeout. */
  ReplicatedKv admit(ReplicatedKv kv, Use use) {
    return admit(kv, use, DefaultRead.OPTIONS);
  }

  /** As {@link #admit(ReplicatedKv, Use)}, for a read with these options. */
  ReplicatedKv admit(ReplicatedKv kv, Use use, ReadOptions options) {
    KeyOwner waiting = unadmitted(kv, use);
    if (waiting == null) {
      return kv;
    }
    ReplicatedKv call = kv.withOneDeadline();
    StoreInternals.of(call).owners().admit(waiting, use, ReadOnlyKv.optionsOf(kv, options));
    return call;
  }

  /** Admits a use for a transaction or listing, which has its own timeout. */
  void check(ReplicatedKv kv, Use use) {
    var _ = admit(kv, use);
  }

  /** Makes an asynchronous call once its use is admitted. */
  <T extends @Nullable Object> CompletableFuture<T> admitAsync(
      ReplicatedKv kv, Use use, Function<ReplicatedKv, CompletableFuture<T>> call) {
    KeyOwner waiting = unadmitted(kv, use);
    if (waiting == null) {
      return call.apply(kv);
    }
    ReplicatedKv timed = kv.withOneDeadline();
    ReadOptions options = ReadOnlyKv.optionsOf(kv, DefaultRead.OPTIONS);
    Owners register = StoreInternals.of(timed).owners();
    return register.admitAsync(waiting, use, options, () -> call.apply(timed));
  }

  /** See {@link Owners#checkRemovable}. */
  void checkRemovable(ReplicatedKv kv) {
    if (owner != null) {
      StoreInternals.of(kv).owners().checkRemovable(owner);
    }
  }

  /** See {@link Owners#keepsScale}. */
  boolean keepsScale() {
    return owners != null && owners.keepsScale();
  }

  private @Nullable KeyOwner unadmitted(ReplicatedKv kv, Use use) {
    if (owner == null
        || owners == null
        || (use == Use.GET && owner.places().isEmpty())
        || (use != Use.WRITE && owner.kind() == KeyOwner.Kind.OVERLAPPING)
        || owners.isAdmitted(owner, use)) {
      return null;
    } else if (use == Use.WRITE) {
      ReadOnlyKv.refuse(kv);
    }
    return owner;
  }
}
