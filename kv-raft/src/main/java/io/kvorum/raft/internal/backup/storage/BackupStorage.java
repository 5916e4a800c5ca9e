// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.StoreLockedException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Changes a folder of backups, on a disk or in a bucket. Readers use {@link java.nio.file.Files}
 * for both. A caller holds a {@link #lock} while it changes anything, and a change is durable on
 * return unless its method says otherwise. Thread-safe.
 */
public interface BackupStorage {

  /** The storage in which a path lies. */
  static BackupStorage of(Path path) {
    return path.getFileSystem() instanceof ObjectStorage bucket ? bucket : new DiskStorage();
  }

  /** Whether a path lies in a bucket. Asks no server. */
  static boolean isBucket(Path path) {
    return path.getFileSystem() instanceof ObjectStorage;
  }

  /** As {@link #lock}, but waits ten seconds for another writer. */
  static Lock awaitLock(Path directory, Ticker ticker) throws IOException {
    Deadline deadline = ticker.deadline(Duration.ofSeconds(10));
    while (true) {
      try {
        return of(directory).lock(directory);
      } catch (StoreLockedException e) {
        if (deadline.hasPassed()) {
          throw e;
        }
        ticker.pause(
            TimeUnit.MILLISECONDS.toNanos(50),
            "while waiting for another writer to release " + directory);
      }
    }
  }

  /** Keeps other writers out of a directory until it is closed. */
  interface Lock extends Closeable {

    /** Throws StoreLockedException if the lock has passed to another writer. */
    default void check() throws IOException {}
  }

  /** Opens files that are read one after the other. One thread. */
  interface Reader extends Closeable {
    /**
     * Opens a file.
     *
     * @param later the files that will probably be read next
     */
    InputStream open(Path file, Stream<Path> later) throws IOException;

    @Override
    default void close() {}
  }

  /** Takes the name of a file or a directory. */
  interface NameVisitor {
    void visit(String name) throws IOException;
  }

  Reader reader();

  /**
   * The content of a short file that a writer may replace meanwhile; NoSuchFileException if none.
   */
  byte[] read(Path file) throws IOException;

  /**
   * Visits the names in a directory that have this start, in any order, without holding them all.
   */
  void names(Path directory, String start, NameVisitor visitor) throws IOException;

  /**
   * Locks a directory that was {@link #create created}.
   *
   * @throws StoreLockedException if another writer has the lock
   */
  Lock lock(Path directory) throws IOException;

  /** Makes a directory and its parents, if they are missing. */
  void create(Path directory) throws IOException;

  /** Makes the content of a file durable, or the names in a directory. */
  void sync(Path path) throws IOException;

  /** Writes a file in place of any old one, as a whole or not at all. */
  void replace(Path file, byte[] content) throws IOException;

  /** Whether a file is there with this content. */
  boolean holds(Path file, long bytes, String sha256) throws IOException;

  /**
   * Gives a file a second name without sending its bytes; not yet durable.
   *
   * @return false if the storage does not hold the file with this content, or cannot share it
   */
  boolean share(Path file, Path copy, long bytes, String sha256) throws IOException;

  /** Deletes a file, or a directory with all it holds. */
  void delete(Path path) throws IOException;

  /** Deletes files that are no directories. */
  default void deleteFiles(List<Path> files) throws IOException {
    for (Path file : files) {
      delete(file);
    }
  }

  /** Takes a backup out of its folder at once; {@link #deleteUnfinished} deletes its files. */
  void retire(Path backup) throws IOException;

  /** Deletes retired backups, and backups whose writers were stopped. */
  default void deleteUnfinished(Path folder) throws IOException {
    for (Path backup : BackupListing.unfinished(folder)) {
      discard(backup);
    }
  }

  /** Deletes a backup that a mark hides, and then its marks. */
  default void discard(Path backup) throws IOException {
    delete(backup);
    for (BackupListing.Mark mark : BackupListing.Mark.values()) {
      deleteFiles(List.of(mark.of(backup)));
    }
  }
}
