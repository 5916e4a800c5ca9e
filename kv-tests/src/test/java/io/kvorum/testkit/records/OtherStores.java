// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.SimulatedStart;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.ratis.RatisEnvironment;
import io.kvorum.store.rocks.RelaxedStores;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;

/** Puts real nodes on stores that a test chooses. */
record OtherStores(BiFunction<Path, StoreOptions, CheckpointableStore> opener)
    implements Environment.Stores {

  /** Stands between a node and its store. It may change the arguments. */
  interface Link {
    Object call(
        CheckpointableStore store, String method, Object[] arguments, Callable<Object> forward)
        throws Exception;
  }

  static OtherStores counting(long bytes, int blockKeys) {
    return new OtherStores(
        (directory, options) -> RelaxedStores.openCounting(directory, options, bytes, blockKeys));
  }

  OtherStores through(Link link) {
    return new OtherStores((directory, options) -> {
      CheckpointableStore store = open(directory, options);
      return proxy(
          CheckpointableStore.class,
          (self, method, arguments) ->
              link.call(store, method.getName(), arguments, () -> method.invoke(store, arguments)));
    });
  }

  void under(KvNode.Builder node) {
    Environment real = new RatisEnvironment();
    SimulatedStart.runOn(
        node,
        proxy(
            Environment.class,
            (self, method, arguments) ->
                method.getName().equals("stores") ? this : method.invoke(real, arguments)));
  }

  static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              try {
                return calls.invoke(self, method, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  @Override
  public CheckpointableStore open(Path directory, StoreOptions options) {
    return opener.apply(directory, options);
  }

  @Override
  public Environment.Stores lean() {
    return this;
  }

  @Override
  public void close() {}
}
