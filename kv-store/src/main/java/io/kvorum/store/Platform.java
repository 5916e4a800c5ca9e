// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The differences between operating systems, and between Java runtimes. No other class of the
 * library asks where it runs. Internal to Kvorum.
 */
public enum Platform {
  /** Linux, macOS and their relatives. */
  POSIX,
  WINDOWS;

  /** The system of this process. */
  public static final Platform CURRENT = named(System.getProperty("os.name", ""));

  /** Whether the runtime has the module {@code jdk.jfr}. */
  public static final boolean HAS_FLIGHT_RECORDER =
      ModuleLayer.boot().findModule("jdk.jfr").isPresent();

  /** Whether the kernel has Linux's {@code /proc}. */
  public static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

  /** Whether glibc was told to keep one pool of memory for all threads. */
  public static final boolean HAS_ONE_ARENA = "1".equals(System.getenv("MALLOC_ARENA_MAX"));

  static Platform named(String osName) {
    return osName.startsWith("Windows") ? WINDOWS : POSIX;
  }

  /** Whether Java can open a directory as a channel, to fsync or to lock it. */
  boolean opensDirectories() {
    return this == POSIX;
  }

  /**
   * Fsyncs a file or a directory. Windows flushes a file only through a handle that may write, and
   * leaves the names in a directory to the journal of the file system.
   */
  void sync(Path path) throws IOException {
    if (this == WINDOWS) { // there an asynchronous channel would start threads that never end
      if (!Files.isDirectory(path)) {
        syncAgainAfterInterrupts(path, StandardOpenOption.WRITE);
      }
      return;
    }
    // An interrupt does not close this kind of channel, and force runs on the calling thread.
    try (AsynchronousFileChannel channel =
        AsynchronousFileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    } catch (UnsupportedOperationException ofAnotherFileSystem) {
      syncAgainAfterInterrupts(path, StandardOpenOption.READ);
    }
  }

  /* Second best: the interrupt would hide an error that Linux reports to only one fsync. */
  private static void syncAgainAfterInterrupts(Path path, StandardOpenOption access)
      throws IOException {
    boolean wasInterrupted = false;
    try {
      while (true) {
        wasInterrupted |= Thread.interrupted();
        try (FileChannel channel = FileChannel.open(path, access)) {
          channel.force(true);
          return;
        } catch (ClosedByInterruptException e) {
          wasInterrupted = true;
        }
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Makes a file that no longer changes readable under a second name, on any file system. Symbolic
   * links need a special right on Windows.
   */
  public void alias(Path file, Path alias) throws IOException {
    if (this == POSIX) {
      Files.createSymbolicLink(alias, file);
    } else if (!DurableFiles.link(file, alias)) {
      Files.copy(file, alias);
    }
  }

  /**
   * Whether RocksDB finds a file by its name in UTF-8. Its Windows library converts names to
   * UTF-16, regardless of the code page. The other libraries hand the bytes to the system.
   *
   * @param encoding the encoding of file names in this process
   */
  boolean takesUtf8Paths(String encoding) {
    return this == WINDOWS || encoding.equalsIgnoreCase("UTF-8");
  }

  /** Whether any file can be deleted while it is open, or loaded as a library. */
  public boolean deletesOpenFiles() {
    return this == POSIX;
  }

  /**
   * Whether Java can write past the page cache. On Windows, the JDK opens a second handle for that
   * and never closes it, so the file cannot be deleted until the process ends.
   */
  public boolean hasDirectIo() {
    return this == POSIX;
  }

  /** The usual reasons why RocksDB's library does not load from a folder, for an error message. */
  public String libraryAdvice() {
    return this == WINDOWS
        ? "it needs a JDK for x86-64 and the Microsoft Visual C++ Redistributable; if the folder"
            + " cannot be written"
        : "if the folder cannot be written, or its file system is mounted noexec";
  }
}
