// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** A user's own implementation of the interface. */
public final class Decorated {

  private Decorated() {}

  public static ReplicatedKv of(ReplicatedKv kv) {
    return of(kv, name -> {});
  }

  /** Also stands before its maps and listings, and before the views with another timeout. */
  public static ReplicatedKv whole(ReplicatedKv kv) {
    return whole(kv, name -> {});
  }

  public static ReplicatedKv whole(ReplicatedKv kv, Consumer<String> calls) {
    InvocationHandler forward = Proxy.getInvocationHandler(of(kv, calls));
    Set<String> views =
        Set.of("map", "unregisteredMap", "entries", "counter", "sequence", "guardedBy");
    InvocationHandler own =
        (proxy, method, arguments) -> {
          if (views.contains(method.getName())) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
          }
          Object result = forward.invoke(proxy, method, arguments);
          return result instanceof ReplicatedKv view ? whole(view, calls) : result;
        };
    Class<?>[] types = {ReplicatedKv.class};
    return (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, own);
  }

  /** Also reports the name of each method that is called. */
  public static ReplicatedKv of(ReplicatedKv kv, Consumer<String> calls) {
    InvocationHandler forward =
        (proxy, method, arguments) -> {
          if (!Set.of("internals", "guards").contains(method.getName())) {
            calls.accept(method.getName());
          }
          try {
            return method.invoke(kv, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?>[] types = {ReplicatedKv.class};
    return (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, forward);
  }

  /** Wraps each transaction too, with only the methods that the compiler demands. */
  @SuppressWarnings("unchecked")
  public static ReplicatedKv withPlainTransactions(ReplicatedKv kv) {
    InvocationHandler whole = Proxy.getInvocationHandler(whole(kv));
    InvocationHandler own =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "owns" -> true;
              case "transact" ->
                  kv.transact(tx -> ((Function<Transaction, ?>) arguments[0]).apply(plain(tx)));
              default -> whole.invoke(proxy, method, arguments);
            };
    Class<?>[] types = {ReplicatedKv.class};
    return (ReplicatedKv) Proxy.newProxyInstance(types[0].getClassLoader(), types, own);
  }

  private static Transaction plain(Transaction tx) {
    InvocationHandler forward =
        (proxy, method, arguments) -> {
          try {
            return method.isDefault()
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : method.invoke(tx, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?>[] types = {Transaction.class};
    return (Transaction) Proxy.newProxyInstance(types[0].getClassLoader(), types, forward);
  }
}
