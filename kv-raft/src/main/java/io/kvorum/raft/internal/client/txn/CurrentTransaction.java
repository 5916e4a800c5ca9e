// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.Transaction;
import io.kvorum.api.internal.TransactionInternals;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The body of a transaction that runs in a thread. While it runs, that thread must not write to the
 * same node except through the transaction: the body may run many times, each time with a durable
 * write, and if it has read the keys that it writes that way, it is in conflict with itself until
 * its deadline.
 *
 * @param store whose transaction it is; each node and client has its own object for a store
 * @param outer the body that has begun this transaction, of another node; null if there is none
 */
public record CurrentTransaction(
    StoreId store, TransactionAttempt transaction, @Nullable CurrentTransaction outer) {

  private static final ScopedValue<Optional<CurrentTransaction>> INNERMOST =
      ScopedValue.newInstance();

  /** Runs a body in this thread. */
  public static <T extends @Nullable Object> T run(
      StoreId store, TransactionAttempt transaction, Function<Transaction, T> body) {
    var current = Optional.of(new CurrentTransaction(store, transaction, innermost()));
    return ScopedValue.where(INNERMOST, current).call(() -> body.apply(transaction));
  }

  /** Null if no body runs in this thread. */
  static @Nullable CurrentTransaction innermost() {
    return INNERMOST.orElse(Optional.empty()).orElse(null);
  }

  /** Makes a call as if no body ran in this thread. */
  public static long outside(LongSupplier call) {
    return ScopedValue.where(INNERMOST, Optional.empty()).call(call::getAsLong);
  }

  /**
   * Refuses a write to the node beside a transaction of that node.
   *
   * @param call names the call in the message
   * @throws IllegalStateException if a body of this node runs in this thread
   */
  public static void refuseWrite(StoreId store, String call) {
    for (CurrentTransaction body = innermost(); body != null; body = body.outer) {
      if (body.store == store) {
        throw new IllegalStateException(
            call
                + " is not allowed inside the body of a transaction, because a"
                + " retry of the body would repeat it. Write through the transaction, as in"
                + " map.in(tx).put(key, value), or make the call after the body has returned");
      }
    }
  }

  /** Whether the body of one of this store's transactions runs in this thread. */
  public static boolean isRunning(StoreId store) {
    return transactionOf(store) != null;
  }

  /** The innermost transaction of a store whose body runs in this thread; null if there is none. */
  public static @Nullable TransactionAttempt transactionOf(StoreId store) {
    for (CurrentTransaction body = innermost(); body != null; body = body.outer) {
      if (store.isCertainly(body.store)) {
        return body.transaction;
      }
    }
    return null;
  }

  /** The store of a transaction; null if its body does not run in this thread. */
  static @Nullable StoreId storeOf(TransactionInternals transaction) {
    for (CurrentTransaction body = innermost(); body != null; body = body.outer) {
      if (body.transaction == transaction) {
        return body.store;
      }
    }
    return null;
  }
}
