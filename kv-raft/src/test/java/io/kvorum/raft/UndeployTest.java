// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.lock.Lease;
import java.io.File;
import java.io.IOException;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void noThreadNeedsANewClassAfterTheClose(boolean noNative, @TempDir Path dir) throws Exception {
    String output =
        OwnJvm.run(
            dir,
            Duration.ofMinutes(2),
            "-XX:TieredStopAtLevel=1",
            "-Dorg.apache.ratis.thirdparty.io.netty.transport.noNative=" + noNative,
            "-cp",
            OwnJvm.CLASS_PATH,
            ClosingServer.class.getName(),
            dir.resolve("data").toString());
    assertThat(output).doesNotContain("NoClassDefFoundError");
  }

  /**
   * Closes the loader as soon as the application has ended, and waits for the network's threads.
   */
  static final class ClosingServer {

    private ClosingServer() {}

    public static void main(String[] arguments) throws Exception {
      try (URLClassLoader loader = newLoader()) {
        run(loader, arguments[0]);
      }
      for (String name : List.of("grpc-default-boss", "grpc-default-worker", "globalEventExec")) {
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
          if (thread.getName().startsWith(name)) {
            thread.join();
          }
        }
      }
    }
  }

  private static URLClassLoader newLoader() throws IOException {
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private static void run(ClassLoader loader, String dir) throws Exception {
    Class<?> application = loader.loadClass(Application.class.getName());
    FutureTask<Object> run =
        new FutureTask<>(() -> application.getMethod("run", String.class).invoke(null, dir));
    Thread thread = new Thread(run);
    thread.setContextClassLoader(loader);
    thread.start();
    run.get();
  }

  /** Ends when the loader of the application is collected. */
  static final class Server {

    private Server() {}

    public static void main(String[] arguments) throws Exception {
      WeakReference<ClassLoader> application = deployAndUndeploy(arguments[0]);
      // The JDK caches the last record class that it has linked, until the next one comes.
      var _ = deployAndUndeploy(arguments[0]);
      while (!application.refersTo(null)) {
        System.gc();
        Thread.sleep(1_000);
      }
    }

    private static WeakReference<ClassLoader> deployAndUndeploy(String dir) throws Exception {
      ClassLoader loader = newLoader();
      run(loader, dir);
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
