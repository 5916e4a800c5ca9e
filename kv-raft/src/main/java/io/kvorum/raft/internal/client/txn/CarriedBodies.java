// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Carries the running bodies of a thread into the stages that depend on a future of theirs. The
 * reads of such a stage are then {@link StoreReads} of those bodies, whichever thread runs it.
 */
public final class CarriedBodies {

  private record Body(StoreId store, StoreReads reads) {}

  /** The innermost first. */
  private static final ScopedValue<List<Body>> CARRIED = ScopedValue.newInstance();

  private CarriedBodies() {}

  /** Wraps the stages of a future that begins in this thread; null if it reads for no body. */
  public static @Nullable UnaryOperator<Runnable> ofThisThread() {
    CurrentTransaction innermost = CurrentTransaction.innermost();
    if (innermost == null && !CARRIED.isBound()) {
      return null;
    }
    List<Body> bodies = new ArrayList<>();
    for (CurrentTransaction body = innermost; body != null; body = body.outer()) {
      bodies.add(new Body(body.store(), body.transaction().storeReads()));
    }
    CARRIED.orElse(List.of()).stream().filter(body -> !body.reads.hasEnded()).forEach(bodies::add);
    return bodies.isEmpty() ? null : stage -> () -> ScopedValue.where(CARRIED, bodies).run(stage);
  }

  /** The reads of a store's body for which this thread runs a stage; null if there is none. */
  static @Nullable StoreReads of(StoreId store) {
    if (CARRIED.isBound()) {
      for (Body body : CARRIED.get()) {
        if (store.isCertainly(body.store) && !body.reads.hasEnded()) {
          return body.reads;
        }
      }
    }
    return null;
  }
}
