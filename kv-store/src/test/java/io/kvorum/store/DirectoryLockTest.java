// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.StoreLockedException;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {

  @TempDir Path dir;

  /** Closing any channel on the file would give the lock of the whole process up. */
  @Test
  void aRefusedSecondOpenerHereDoesNotLetAnotherProcessIn() throws Exception {
    try (DirectoryLock lock = DirectoryLock.take(dir)) {
      assertThat(lockedForAnotherProcess()).isTrue();
      assertThatThrownBy(() -> DirectoryLock.take(dir)).isInstanceOf(StoreLockedException.class);
      assertThat(lockedForAnotherProcess()).isTrue();
    }
    assertThat(lockedForAnotherProcess()).isFalse();
    DirectoryLock.take(dir).close();
  }

  @Test
  void anotherClassLoaderOfThisProcessIsRefusedAndTheLockStays() throws Exception {
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    try (URLClassLoader loader =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Method take = loader.loadClass(DirectoryLock.class.getName()).getMethod("take", Path.class);
      assertThat(take.getDeclaringClass()).isNotEqualTo(DirectoryLock.class);
      try (DirectoryLock lock = DirectoryLock.take(dir)) {
        for (int i = 0; i < 2; i++) {
          assertThatThrownBy(() -> take.invoke(null, dir))
              .cause()
              .hasMessageContaining("is open already");
        }
        DurableFiles.sync(dir); // opens and closes the directory itself
        assertThatThrownBy(() -> take.invoke(null, dir)).hasCauseInstanceOf(RuntimeException.class);
        assertThat(lockedForAnotherProcess()).isTrue();
      }
      ((AutoCloseable) take.invoke(null, dir)).close();
      DirectoryLock.take(dir).close();
    }
  }

  @Test
  void remembersItsMark() throws IOException {
    try (DirectoryLock lock = DirectoryLock.take(dir)) {
      assertThat(lock.isMarked()).isFalse();
      lock.mark();
    }
    try (DirectoryLock lock = DirectoryLock.take(dir)) {
      assertThat(lock.isMarked()).isTrue();
    }
  }

  @Test
  void anInterruptNeitherEndsTheLockNorKeepsItForEver() throws Exception {
    try (DirectoryLock lock = DirectoryLock.take(dir)) {
      boolean isStillInterrupted;
      Thread.currentThread().interrupt();
      try {
        lock.mark();
        assertThat(lock.isMarked()).isTrue();
      } finally {
        isStillInterrupted = Thread.interrupted();
      }
      assertThat(isStillInterrupted).isTrue();
      assertThat(lockedForAnotherProcess()).isTrue();
    }
    DirectoryLock.take(dir).close();
  }

  @Test
  void aSecondCloseLeavesTheLockOfTheNextOpenerAlone() throws Exception {
    DirectoryLock first = DirectoryLock.take(dir);
    first.close();
    try (DirectoryLock next = DirectoryLock.take(dir)) {
      first.close();
      assertThatThrownBy(() -> DirectoryLock.take(dir)).isInstanceOf(StoreLockedException.class);
      assertThat(lockedForAnotherProcess()).isTrue();
    }
  }

  private boolean lockedForAnotherProcess() throws Exception {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                TryLock.class.getName(),
                dir.resolve("LOCK").toString())
            .inheritIO()
            .start();
    assertThat(child.waitFor(30, TimeUnit.SECONDS)).isTrue();
    return child.exitValue() == TryLock.LOCKED;
  }

  /** The other process. */
  static final class TryLock {

    static final int LOCKED = 3;

    private TryLock() {}

    public static void main(String[] args) throws IOException {
      try (FileChannel channel = FileChannel.open(Path.of(args[0]), StandardOpenOption.WRITE)) {
        System.exit(channel.tryLock() == null ? LOCKED : 0);
      }
    }
  }
}
