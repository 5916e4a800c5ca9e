// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.api.ReplicatedKv;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.Consumer;

/** A user's own implementation of the interface. Its leases are kept by transactions. */
public final class Decorated {

  private Decorated() {}

  public static ReplicatedKv of(ReplicatedKv kv) {
    return of(kv, name -> {});
  }

  /** Also reports the name of each method that is called. */
  public static ReplicatedKv of(ReplicatedKv kv, Consumer<String> calls) {
    InvocationHandler forward =
        (proxy, method, arguments) -> {
          calls.accept(method.getName());
          try {
            return method.invoke(kv, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?>[] types = {ReplicatedKv.class};
    return (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, forward);
  }
}
