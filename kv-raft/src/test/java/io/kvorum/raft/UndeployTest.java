// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.lock.Lease;
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server can unload an application that has closed its node. */
final class UndeployTest {

  /* In a process of its own, where no thread of the JDK has started yet. Idle threads last a minute. */
  @Test
  @Tag("nightly")
  void theClassLoaderIsCollected(@TempDir Path dir) throws Exception {
    OwnJvm.run(
        dir,
        Duration.ofMinutes(5),
        "-cp",
        OwnJvm.CLASS_PATH,
        Server.class.getName(),
        dir.resolve("data").toString());
  }

  /** Ends when the loader of the application is collected. */
  static final class Server {

    private Server() {}

    public static void main(String[] arguments) throws Exception {
      WeakReference<ClassLoader> application = deployAndUndeploy(arguments[0]);
      // JDK 17 caches the last record class that it has linked, until the next one comes.
      var unused = deployAndUndeploy(arguments[0]);
      while (!application.refersTo(null)) {
        System.gc();
        Thread.sleep(1_000);
      }
    }

    private static WeakReference<ClassLoader> deployAndUndeploy(String dir) throws Exception {
      List<URL> urls = new ArrayList<>();
      for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
        urls.add(Path.of(entry).toUri().toURL());
      }
      ClassLoader loader =
          new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
      Class<?> application = loader.loadClass(Application.class.getName());
      FutureTask<Object> run =
          new FutureTask<>(() -> application.getMethod("run", String.class).invoke(null, dir));
      Thread thread = new Thread(run);
      thread.setContextClassLoader(loader);
      thread.start();
      run.get();
      return new WeakReference<>(loader);
    }
  }

  /** Has its own copy of all classes. */
  public static final class Application {

    private Application() {}

    public static void run(String dir) {
      try (KvNode node = KvNode.open(Path.of(dir));
          Lease lease = Lease.open(node.kv(), Lease.LONGEST)) {
        lease.lockAsync("job", Duration.ofMinutes(1)).join().close();
        node.checkpoint(Duration.ofHours(1));
      }
    }
  }
}
