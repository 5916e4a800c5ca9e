// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.DurableFiles;
import io.kvorum.store.Platform;
import io.kvorum.store.rocks.db.FailStop;
import io.kvorum.store.rocks.db.WalTail;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. RocksDB may never end on, or read past, a log whose tail an interrupted
 * write left, and a check must not cut the log. So RocksDB is given a directory of its own, with
 * links to the files that it only reads, and copies of the logs up to the last whole record: the
 * part that an open of the store would keep.
 */

/** A stand-in for a database that is not open: opening the stand-in cannot change the original. */
final class ShadowDatabase implements AutoCloseable {

  private static final int BUFFER_BYTES = 1 << 16;

  private final Path original;
  private final Path path;

  private ShadowDatabase(Path original, Path path) {
    this.original = original;
    this.path = path;
  }

  /**
   * Makes the stand-in, in the directory for temporary files.
   *
   * @throws io.kvorum.api.StoreCorruptException if a log is damaged, naming it and where
   */
  static ShadowDatabase of(Path database) {
    Path made = null;
    try {
      made = Files.createTempDirectory("kvorum-check");
      fill(made, database.toRealPath());
      return new ShadowDatabase(database, made);
    } catch (IOException e) {
      deleteQuietly(made, e);
      throw FailStop.translate(database, "preparing a temporary read-only copy", e);
    } catch (RuntimeException e) {
      deleteQuietly(made, e);
      throw e;
    }
  }

  private static void fill(Path shadow, Path database) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.list(database)) {
      files = entries.filter(Generations::isDatabaseFile).toList();
    }
    for (Path file : files) {
      Path twin = shadow.resolve(file.getFileName());
      if (WalTail.isLog(file)) {
        copy(file, twin, WalTail.wholeLength(file));
      } else {
        Platform.CURRENT.alias(file, twin);
      }
    }
  }

  private static void copy(Path from, Path to, long length) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(from);
        OutputStream out = Files.newOutputStream(to)) {
      long left = length;
      while (left > 0) {
        int read = in.read(buffer, 0, (int) Math.min(buffer.length, left));
        if (read < 0) {
          throw new IOException(
              "could not copy " + from + ": the file became shorter while it was read");
        }
        out.write(buffer, 0, read);
        left -= read;
      }
    }
  }

  Path path() {
    return path;
  }

  /** A sentence about the stand-in, turned into a sentence about the original. */
  String named(String message) {
    return message.replace(path.toString(), original.toString());
  }

  private static void deleteQuietly(@Nullable Path dir, Exception cause) {
    try {
      if (dir != null) {
        DurableFiles.deleteTree(dir);
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  @Override
  public void close() {
    try {
      DurableFiles.deleteTree(path);
    } catch (IOException e) {
      throw FailStop.translate(path, "removing a temporary read-only copy", e);
    }
  }
}
