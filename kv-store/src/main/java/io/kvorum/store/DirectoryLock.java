// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreLockedException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.Channel;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A file lock of POSIX belongs to the process: closing any channel on the
 * file releases the lock, even a channel that was opened only to find the lock taken. So a second
 * opener in the same process must be turned away before it opens the file. This class keeps the
 * locked directories in a set. Another class loader has a class and a set of its own; but the JVM
 * itself refuses to lock any file twice, for any class loader. So the directory is locked too,
 * shared and only for that refusal: the JVM remembers this lock until the owner releases it,
 * regardless of other channels that are opened and closed on the directory. Windows needs no such
 * guard: its locks belong to a handle.
 *
 * The file is not read or written through its channel. An interrupt of the thread would close the
 * channel, and end the lock while its owner still uses the directory.
 */

/** Keeps a directory for one opener, in this process and against others. */
public final class DirectoryLock implements AutoCloseable {

  private static final Set<Path> LOCKED_HERE = ConcurrentHashMap.newKeySet();

  private final Path key;
  private final @Nullable FileLock guard; // held here: the JVM forgets an unreferenced lock
  private final RandomAccessFile file;
  private final @Nullable Object identity; // of the file; null on Windows, which keeps it in place
  private final AtomicBoolean closed = new AtomicBoolean();

  private DirectoryLock(Path key, @Nullable FileLock guard, RandomAccessFile file)
      throws IOException {
    this.key = key;
    this.guard = guard;
    this.file = file;
    this.identity = identityIn(key);
  }

  /**
   * Locks the file {@code LOCK} in an existing directory, making it if it is missing.
   *
   * @throws StoreLockedException if the directory is locked already
   */
  public static DirectoryLock take(Path directory) throws IOException {
    Path key = directory.toRealPath();
    if (!LOCKED_HERE.add(key)) {
      throw locked(directory);
    }
    FileLock guard = null;
    RandomAccessFile file = null;
    try {
      guard = Platform.CURRENT.opensDirectories() ? guard(key) : null;
      file = new RandomAccessFile(directory.resolve("LOCK").toFile(), "rw");
      if (file.getChannel().tryLock() == null) {
        throw locked(directory);
      }
      return new DirectoryLock(key, guard, file);
    } catch (OverlappingFileLockException e) {
      release(key, guard, file);
      throw locked(directory);
    } catch (IOException | RuntimeException | Error e) {
      release(key, guard, file);
      throw e;
    }
  }

  /**
   * As {@link #take}, but makes nothing.
   *
   * @throws InvalidArgumentException if there is no file {@code LOCK}
   */
  public static DirectoryLock takeExisting(Path directory) throws IOException {
    if (!Files.isRegularFile(directory.resolve("LOCK"))) {
      throw new InvalidArgumentException(
          directory + " has no LOCK file: it is neither a store nor a replica's data directory");
    }
    return take(directory);
  }

  /**
   * Locks the directory itself; null where a system has no locks for directories.
   *
   * @throws OverlappingFileLockException if another class loader has done so
   */
  private static @Nullable FileLock guard(Path directory) throws IOException {
    FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ);
    FileLock guard = null;
    try {
      guard = channel.tryLock(0, Long.MAX_VALUE, true);
    } catch (IOException e) {
      return null;
    } finally {
      if (guard == null) {
        channel.close();
      }
    }
    return guard;
  }

  private static StoreLockedException locked(Path directory) {
    return new StoreLockedException(
        directory
            + " is open already, in this process or another one; close that store or stop that"
            + " node, even if it only waits for its cluster, or use another directory",
        null);
  }

  /** Whether the lock still holds at this path: its file was neither deleted nor replaced. */
  public boolean isInPlace(Path directory) throws IOException {
    return Files.exists(directory.resolve("LOCK"))
        && Objects.equals(identity, identityIn(directory));
  }

  private static @Nullable Object identityIn(Path directory) throws IOException {
    return Files.readAttributes(directory.resolve("LOCK"), BasicFileAttributes.class).fileKey();
  }

  /** Deletes the lock file. On Windows that ends the lock first, and fails if another takes it. */
  public void deleteFile() throws IOException {
    if (!Platform.CURRENT.deletesOpenFiles()) {
      close();
    }
    Files.delete(key.resolve("LOCK"));
  }

  /** Whether {@link #mark} was ever called for this directory. */
  public boolean isMarked() throws IOException {
    return file.length() > 0;
  }

  /** Leaves a mark in the lock file, durable on return. */
  public void mark() throws IOException {
    if (!isMarked()) {
      file.write(new byte[] {'u', 's', 'e', 'd', '\n'});
      file.getFD().sync();
    }
  }

  private static void release(Path key, @Nullable FileLock guard, @Nullable RandomAccessFile file)
      throws IOException {
    try (Channel directory = guard == null ? null : guard.acquiredBy();
        file) {
      // Closed in turn, the file first.
    } finally {
      LOCKED_HERE.remove(key);
    }
  }

  /** Idempotent. */
  @Override
  public void close() throws IOException {
    if (!closed.getAndSet(true)) {
      release(key, guard, file);
    }
  }
}
