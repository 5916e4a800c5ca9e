// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.api.DiskError;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.checkpoint.DiskFailure;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The blobs of large values that a node holds, as files; the package shows their names.
 * Thread-safe.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A blob that {@link #store} has returned for is there after a power loss, until {@link
 *       #delete} deletes it.
 *   <li>A file under the name of a blob was complete and fsynced before it got the name.
 *   <li>{@link #delete} never deletes a blob that was stored since the last {@link #beginRound}.
 * </ol>
 */
public final class BlobStore implements LocalBlobs {

  /** The length of every blob of a value but the last. */
  public static final int BLOB_BYTES = 4 * 1024 * 1024;

  private static final String TEMPORARY = ".tmp";
  private static final String REPAIR = "the node fetches it again from another node that has it";
  private static final Logger LOG = LoggerFactory.getLogger(BlobStore.class);

  private final Path directory;
  private final UncachedFiles files;
  private final AtomicLong temporaries = new AtomicLong();

  /* Such a file stays until a sound file takes its place: it may be the best copy that is left. */
  private final Set<String> damaged = ConcurrentHashMap.newKeySet();

  /*
   * Windows refuses to replace a file that is open. Reads and renames share this lock, and a rename
   * that was refused takes it alone.
   */
  private final ReadWriteLock openFiles = new ReentrantReadWriteLock();

  private final ShortLock lock = new ShortLock();
  private final Set<String> storedInRound = new HashSet<>(); // guarded by lock

  /* Threads that have renamed a file share the next fsync of the directory. */
  private final AtomicLong renames = new AtomicLong();
  private final Lock sync = new ReentrantLock();
  private long synced; // guarded by sync: so many renames are durable
  private volatile @Nullable IOException failure; // written under sync

  private BlobStore(Path directory, UncachedFiles files) {
    this.directory = directory;
    this.files = files;
  }

  /**
   * Opens the directory, and makes it if it is missing. Only one store may be open for it.
   *
   * @throws StoreFailedException if it cannot be used
   */
  public static BlobStore open(Path directory) {
    try {
      DurableFiles.create(directory);
      try (DirectoryStream<Path> left = Files.newDirectoryStream(directory, "*" + TEMPORARY)) {
        for (Path file : left) {
          Files.delete(file);
        }
      }
      // A process that was killed may have named files and not fsynced the names.
      DurableFiles.sync(directory);
      return new BlobStore(directory, UncachedFiles.in(directory));
    } catch (IOException e) {
      throw new StoreFailedException(
          "the directory " + directory + " cannot be used: " + DiskError.reason(e), e);
    }
  }

  /**
   * Stores a blob; durable on return. A blob that is there already is read, and replaced if it is
   * damaged.
   *
   * @param content the bytes of the blob, which the caller has compared with its hash; left as it
   *     is
   * @throws StoreFailedException if the blob cannot be written
   * @throws UnavailableException if the thread is interrupted
   */
  @Override
  public void store(Blob blob, ByteBuffer content) {
    try (var _ = lock.hold()) {
      storedInRound.add(blob.sha256()); // first: from now on the blob is not deleted
    }
    try {
      if (!isSound(blob)) {
        write(blob, content.duplicate());
      }
      damaged.remove(blob.sha256());
      syncNames();
    } catch (ClosedByInterruptException e) {
      throw new UnavailableException("interrupted while storing a blob of a large value", e);
    } catch (IOException e) {
      throw new StoreFailedException(
          "could not write a blob of a large value to " + directory + ": " + DiskError.reason(e),
          e);
    }
  }

  private boolean isSound(Blob blob) {
    try {
      return read(blob) != null;
    } catch (UnavailableException e) {
      return false; // writing it anew does no harm, and fails if the cause lasts
    }
  }

  private void write(Blob blob, ByteBuffer content) throws IOException {
    Path temporary =
        directory.resolve(blob.sha256() + "." + temporaries.incrementAndGet() + TEMPORARY);
    try {
      files.write(temporary, content);
      try {
        rename(temporary, blob, openFiles.readLock());
      } catch (FileSystemException e) {
        rename(temporary, blob, openFiles.writeLock()); // any other cause fails it again
      }
    } catch (IOException e) {
      Files.deleteIfExists(temporary);
      throw e;
    }
  }

  private void rename(Path temporary, Blob blob, Lock ofFiles) throws IOException {
    Blocking.lock(ofFiles);
    try {
      Files.move(temporary, file(blob.sha256()), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      ofFiles.unlock();
    }
  }

  /* After a failed fsync it is unknown which names will outlive a power loss, so the failure is
   * final. */
  void syncNames() throws IOException {
    long own = renames.incrementAndGet();
    Blocking.lock(sync);
    try {
      if (failure != null) {
        throw failure;
      }
      if (synced >= own) {
        return;
      }
      long all = renames.get();
      try {
        DurableFiles.sync(directory);
      } catch (IOException e) {
        if (!DiskFailure.isOfOpening(e)) { // then no fsync has run, as with too many open files
          failure = e;
        }
        throw e;
      }
      synced = all;
    } finally {
      sync.unlock();
    }
  }

  @Override
  public Optional<IOException> failure() {
    return Optional.ofNullable(failure);
  }

  /**
   * The bytes of a blob; null if it is not here, or damaged. Damage is reported in the log, and
   * {@link #store} mends it.
   *
   * @throws UnavailableException if its file cannot be opened, as with too many open files
   */
  @Override
  public byte @Nullable [] read(Blob blob) {
    byte[] content = verified(blob.sha256());
    return content != null && content.length == blob.length() ? content : null;
  }

  /** As {@link #read}, to find damage, see {@link #has}; returns the length of its file. */
  public long verify(String sha256) {
    var _ = verified(sha256);
    return file(sha256).toFile().length();
  }

  private byte @Nullable [] verified(String sha256) {
    Path file = file(sha256);
    try {
      byte[] content = content(file);
      if (content.length > 0 && Blob.of(ByteBuffer.wrap(content)).sha256().equals(sha256)) {
        damaged.remove(sha256);
        return content;
      }
      LOG.warn("the blob file {} is damaged: SHA-256 checksum mismatch; {}", file, REPAIR);
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException e) {
      if (DiskFailure.isOfOpening(e)) {
        throw new UnavailableException(
            "a blob of a large value cannot be opened now: " + DiskError.reason(e), e);
      }
      LOG.warn("the blob file {} cannot be read: {}; {}", file, DiskError.reason(e), REPAIR);
    }
    damaged.add(sha256);
    return null;
  }

  private byte[] content(Path file) throws IOException {
    Blocking.lock(openFiles.readLock());
    try {
      return Files.size(file) > BLOB_BYTES ? new byte[0] : Files.readAllBytes(file);
    } finally {
      openFiles.readLock().unlock();
    }
  }

  /** Whether there is a file for the blob, and its last reading has found no damage. */
  @Override
  public boolean has(Blob blob) {
    return !damaged.contains(blob.sha256()) && Files.exists(file(blob.sha256()));
  }

  // ---- deletion --------------------------------------------------------------------------------

  /** Begins to remember which blobs are stored, in place of the blobs that were stored before. */
  public void beginRound() {
    try (var _ = lock.hold()) {
      storedInRound.clear();
    }
  }

  /** Whether there is no blob. */
  public boolean isEmpty() throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      return !files.iterator().hasNext();
    }
  }

  /** The hashes of all blobs that are here and match the predicate. */
  public Set<String> find(Predicate<String> test) throws IOException {
    Set<String> found = new HashSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName());
        if (Blob.isHash(name) && test.test(name)) {
          found.add(name);
        }
      }
    }
    return found;
  }

  /** Deletes a blob, unless it was stored since the round began; returns whether it did. */
  public boolean delete(String sha256) throws IOException {
    try (var _ = lock.hold()) {
      return !storedInRound.contains(sha256) && Files.deleteIfExists(file(sha256));
    }
  }

  private Path file(String sha256) {
    return directory.resolve(sha256);
  }
}
