// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The total size of the files in a folder. Files may be added and deleted meanwhile; a missing
 * folder counts as empty. Thread-safe.
 */
final class FolderSize {

  /** Metrics are often polled every few seconds, and the folder may hold thousands of files. */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Path folder;
  private final Ticker ticker;

  // Guarded by this.
  private boolean known;
  private long readAt;
  private long bytes;

  FolderSize(Path folder, Ticker ticker) {
    this.folder = folder;
    this.ticker = ticker;
  }

  /** In bytes, at most ten seconds old. */
  synchronized long bytes() {
    long now = ticker.nanos();
    if (!known || now - readAt > FRESH_NANOS) {
      bytes = read();
      readAt = now;
      known = true;
    }
    return bytes;
  }

  private long read() {
    long[] sum = new long[1];
    try {
      Path _ =
          Files.walkFileTree(
              folder,
              new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                  sum[0] += attributes.size();
                  return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException gone) {
                  return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult postVisitDirectory(Path dir, @Nullable IOException gone) {
                  return FileVisitResult.CONTINUE;
                }
              });
    } catch (IOException e) {
      throw new UncheckedIOException(e); // the visitor lets none through
    }
    return sum[0];
  }
}
