// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KvException;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers that the store has failed an HTTP request. Spring asks for the session several times in
 * a request, and each lookup would wait for a timeout of its own. One thread at a time.
 */
final class RequestOutage {

  private static final ThreadLocal<RequestOutage> CURRENT = new ThreadLocal<>();
  private static final int DEEPEST_CAUSE = 20;

  private volatile @Nullable KvException failure;

  /** The cause that reports an outage of the store or an overloaded key; null if there is none. */
  static @Nullable KvException in(Throwable thrown) {
    Throwable cause = thrown;
    for (int depth = 0; cause != null && depth < DEEPEST_CAUSE; depth++) {
      if (cause instanceof TryLaterException
          || cause instanceof WriteConflictException
          || cause instanceof KeyLockedException
          || cause instanceof OutcomeUnknownException
          || cause instanceof StoreFailedException) {
        return (KvException) cause;
      }
      cause = cause.getCause();
    }
    return null;
  }

  /** Calls the store, unless the store has already failed during this thread's request. */
  static <T extends @Nullable Object> T guard(Supplier<T> call) {
    RequestOutage request = CURRENT.get();
    KvException earlier = request == null ? null : request.failure;
    if (earlier != null) {
      throw new UnavailableException(
          "the store is unavailable: an earlier call in this HTTP request failed, so this"
              + " call was not attempted",
          earlier);
    }
    try {
      return call.get();
    } catch (KvException e) {
      note(e);
      throw e;
    }
  }

  /** Records an exception in this thread's request, if the exception has cost a timeout. */
  static void note(Throwable thrown) {
    RequestOutage request = CURRENT.get();
    KvException cause = in(thrown);
    boolean isOutage =
        cause instanceof OutcomeUnknownException
            || (cause instanceof UnavailableException && !(cause instanceof LockBusyException));
    if (request != null && isOutage && request.failure == null) {
      request.failure = cause;
    }
  }

  /** Binds this object to the current thread, until the returned action is run. */
  Runnable enter() {
    RequestOutage outer = CURRENT.get();
    CURRENT.set(this);
    return outer == null ? CURRENT::remove : () -> CURRENT.set(outer);
  }
}
