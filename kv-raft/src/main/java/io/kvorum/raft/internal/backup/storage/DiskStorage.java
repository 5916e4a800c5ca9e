// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import io.kvorum.api.StoreLockedException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Folders of backups in a file system of this host. */
public final class DiskStorage implements BackupStorage {

  private static final long FILE_BYTES = 64L << 20;

  /** The folder's group may read these, as it may read the backups. A new folder is closed. */
  private static final List<String> SUBFOLDERS =
      List.of("log", "keeper", "first", "groups", "earlier-moments");

  @Override
  public Lock lock(Path directory) throws IOException {
    DirectoryLock taken = DirectoryLock.take(directory);
    return new Lock() {
      @Override
      public void check() throws IOException {
        if (!taken.isInPlace(directory)) {
          throw new StoreLockedException(directory + " was deleted or replaced", null);
        }
      }

      @Override
      public void close() throws IOException {
        taken.close();
      }
    };
  }

  @Override
  public void create(Path directory) throws IOException {
    DurableFiles.create(directory, made -> SUBFOLDERS.stream().anyMatch(made::endsWith));
  }

  @Override
  public void sync(Path path) throws IOException {
    DurableFiles.sync(path);
  }

  @Override
  public void replace(Path file, byte[] content) throws IOException {
    DurableFiles.replace(file, content);
  }

  @Override
  public Reader reader() {
    return (file, later) -> Files.newInputStream(file);
  }

  @Override
  public byte[] read(Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new NoSuchFileException(file.toString()); // also below a file that is no directory
    }
    return Files.readAllBytes(file);
  }

  @Override
  public void names(Path directory, String start, NameVisitor visitor) throws IOException {
    if (Files.notExists(directory)) {
      return;
    }
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        String name = String.valueOf(entry.getFileName());
        if (name.startsWith(start)) {
          visitor.visit(name);
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  /** Continues a file after its first bytes, and cuts off the rest. Makes a missing file. */
  public static FileAppender append(Path file, long keptBytes) throws IOException {
    FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      channel.truncate(keptBytes).position(keptBytes);
      return new FileEnd(file, channel, keptBytes);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  public boolean holds(Path file, long bytes, String sha256) throws IOException {
    return Files.exists(file)
        && Files.size(file) == bytes
        && Blob.of(ByteBuffer.wrap(Files.readAllBytes(file))).sha256().equals(sha256);
  }

  /* Not every file system has links; without links each backup holds all of its files. */
  @Override
  public boolean share(Path file, Path copy, long bytes, String sha256) {
    try {
      return holds(file, bytes, sha256) && DurableFiles.link(file, copy);
    } catch (IOException e) {
      return false; // the caller writes the file anew
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    DurableFiles.deleteTree(path);
  }

  @Override
  public void retire(Path backup) throws IOException {
    CheckpointExport.retire(backup);
  }

  @Override
  public void deleteUnfinished(Path folder) throws IOException {
    BackupStorage.super.deleteUnfinished(folder);
    CheckpointExport.deleteUnfinished(folder);
  }

  private static final class FileEnd implements FileAppender {

    private final Path file;
    private final FileChannel channel;
    private final @Nullable Object identity;
    private long bytes;

    FileEnd(Path file, FileChannel channel, long bytes) throws IOException {
      this.file = file;
      this.channel = channel;
      this.identity = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
      this.bytes = bytes;
    }

    @Override
    public void add(ByteBuffer... buffers) throws IOException {
      for (ByteBuffer buffer : buffers) {
        while (buffer.hasRemaining()) {
          bytes += channel.write(buffers);
        }
      }
    }

    @Override
    public void sync() throws IOException {
      channel.force(false);
    }

    @Override
    public boolean isFull() {
      return bytes >= FILE_BYTES;
    }

    @Override
    public boolean isInPlace() throws IOException {
      try {
        BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
        return Objects.equals(now.fileKey(), identity) && now.size() == bytes;
      } catch (NoSuchFileException e) {
        return false;
      }
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
