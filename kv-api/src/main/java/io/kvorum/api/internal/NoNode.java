// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.time.SkippedTime;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;

/** Stands behind a mock of a store, as a closed node would. So beans can be created on the mock. */
final class NoNode {

  static final StoreInternals INTERNALS = closed(StoreInternals.class);

  private NoNode() {}

  @SuppressWarnings("ReferenceEquality")
  private static <T> T closed(Class<T> type) {
    InvocationHandler calls =
        (self, method, arguments) ->
            switch (method.getName()) {
              case "isClosedForGood", "hasStopped" -> true;
              case "callTimeout" -> Duration.ZERO;
              case "classLoader" -> type.getClassLoader();
              case "leaseLog" -> closed(LeaseLog.class);
              case "skippedTime" -> new SkippedTime();
              case "owners" -> closed(Owners.class);
              case "isAdmitted" -> true;
              case "keepsScale" -> false;
              case "admit", "checkRemovable", "backgroundFor" -> null;
              case "owner", "toString" -> "no node";
              case "equals" -> self == arguments[0];
              case "hashCode" -> System.identityHashCode(self);
              default ->
                  throw new UnavailableException("no node or client is behind this store", null);
            };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }
}
