// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A store whose next transactions lose their request or their answer. */
final class FaultyStore {

  enum Fault {
    /** It commits, and the caller is told that the outcome is unknown. */
    ANSWER_LOST,
    /** It does not run, and the caller is told that the outcome is unknown. */
    REQUEST_LOST
  }

  final Queue<Fault> faults = new ConcurrentLinkedQueue<>();
  final ReplicatedKv kv;

  FaultyStore(ReplicatedKv real) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          // A lease probes its store with a transaction that only makes a view of a map.
          boolean counts =
              method.getName().equals("transact")
                  && arguments[0].getClass().getName().startsWith("io.kvorum.spring");
          Fault fault = counts ? faults.poll() : null;
          try {
            Object result = fault == Fault.REQUEST_LOST ? null : method.invoke(real, arguments);
            if (fault != null) {
              throw new OutcomeUnknownException("lost", null);
            }
            return result;
          } catch (InvocationTargetException e) {
            throw requireNonNull(e.getCause());
          }
        };
    Class<?>[] types = {ReplicatedKv.class};
    this.kv = (ReplicatedKv) Proxy.newProxyInstance(getClass().getClassLoader(), types, calls);
  }
}
