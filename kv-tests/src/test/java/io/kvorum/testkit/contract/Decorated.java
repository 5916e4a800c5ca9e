// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.api.ReplicatedKv;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;

/** A user's own implementation of the interface. Its leases are kept by transactions. */
public final class Decorated {

  private Decorated() {}

  public static ReplicatedKv of(ReplicatedKv kv) {
    InvocationHandler forward =
        (proxy, method, arguments) -> {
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
