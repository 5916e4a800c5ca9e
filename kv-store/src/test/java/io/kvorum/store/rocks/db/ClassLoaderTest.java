// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClassLoaderTest {

  @TempDir Path dir;

  @Test
  void anApplicationThatHasClosedItsStoresCanBeUnloaded() throws Exception {
    WeakReference<ClassLoader> application = deployAndUndeploy();
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          System.gc();
          return application.get() == null;
        });
  }

  private WeakReference<ClassLoader> deployAndUndeploy() throws Exception {
    try (Application loader = new Application()) {
      Class<?> store = loader.loadClass(RocksMvccStore.class.getName());
      for (int i = 0; i < 2; i++) {
        Object opened =
            store
                .getMethod("open", Path.class, StoreOptions.class)
                .invoke(null, dir, StoreOptions.defaults());
        ((AutoCloseable) opened).close();
      }
      return new WeakReference<>(loader);
    }
  }

  /** Loads the classes of kv-store once more, as a server does for each application. */
  private static final class Application extends URLClassLoader {

    Application() {
      super(
          new URL[] {RocksMvccStore.class.getProtectionDomain().getCodeSource().getLocation()},
          ClassLoaderTest.class.getClassLoader());
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (!name.startsWith("io.kvorum.store.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }
}
