// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import java.util.List;
import org.apache.ratis.thirdparty.io.netty.util.collection.IntObjectHashMap;
import org.apache.ratis.thirdparty.io.netty.util.collection.IntObjectMap;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultPromise;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.GlobalEventExecutor;

/*
 * Implementation notes. Stopping a loop of our own would load the same classes without naming any.
 * But it starts Netty's global executor, which is no daemon and delays the JVM's exit by a second.
 * UndeployTest notices if another version of Netty needs other classes.
 */
/**
 * Loads the classes that gRPC's shared event loops need to stop. They stop a second after their
 * last user, when a container may have closed the application's class loader. A close must not wait
 * that long. Thread-safe.
 */
final class EventLoopShutdown {

  private static volatile boolean isPrepared;

  private EventLoopShutdown() {}

  static void prepare() {
    if (!isPrepared) {
      List.of(
              IntObjectMap.class,
              IntObjectHashMap.class,
              DefaultPromise.class,
              GlobalEventExecutor.class)
          .forEach(EventLoopShutdown::loadInnerClasses);
      isPrepared = true;
    }
  }

  /* Netty is compiled without nests, so its anonymous classes are found only by their numbers. */
  private static void loadInnerClasses(Class<?> outer) {
    Class<?>[] _ = outer.getDeclaredClasses();
    try {
      for (int number = 1; ; number++) {
        loadInnerClasses(
            Class.forName(outer.getName() + "$" + number, false, outer.getClassLoader()));
      }
    } catch (ClassNotFoundException afterTheLast) {
      // All are loaded.
    }
  }
}
