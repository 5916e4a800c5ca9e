// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.blob;

import io.kvorum.store.DurableFiles;
import io.kvorum.store.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes files past the page cache, where the file system can. So large values do not evict the
 * pages of other readers, and the processor copies each byte once less. Thread-safe.
 */
final class UncachedFiles {

  private static final Logger LOG = LoggerFactory.getLogger(UncachedFiles.class);

  /** A multiple of the block of every file system; the size of one write. */
  private static final int BUFFER_BYTES = 1024 * 1024;

  private final int blockBytes;
  private final Queue<ByteBuffer> buffers = new ConcurrentLinkedQueue<>(); // one for each writer
  private volatile boolean possible;

  private UncachedFiles(int blockBytes) {
    this.blockBytes = blockBytes;
    this.possible = blockBytes > 0 && BUFFER_BYTES % blockBytes == 0;
  }

  /** For files in a directory. */
  static UncachedFiles in(Path directory) throws IOException {
    long block = Platform.CURRENT.hasDirectIo() ? Files.getFileStore(directory).getBlockSize() : 0;
    return new UncachedFiles(block > BUFFER_BYTES ? 0 : (int) block);
  }

  /** Writes a file, and fsyncs its content (not its name). */
  void write(Path file, ByteBuffer content) throws IOException {
    if (possible && content.remaining() % blockBytes == 0) { // only whole blocks can be written so
      ByteBuffer again = content.duplicate();
      try {
        writePast(file, content);
        return;
      } catch (ClosedByInterruptException e) {
        throw e; // it says nothing about the file system
      } catch (IOException | UnsupportedOperationException e) {
        LOG.info(
            "direct I/O failed in {}; using ordinary buffered writes instead: {}",
            file.getParent(),
            e);
        possible = false;
        content = again; // if the disk is the cause, the error comes again
      }
    }
    DurableFiles.write(file, content);
  }

  /* By name, because javac has a warning for this class that cannot be suppressed. */
  private static OpenOption direct() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedOperationException(e);
    }
  }

  private void writePast(Path file, ByteBuffer content) throws IOException {
    ByteBuffer known = buffers.poll();
    ByteBuffer buffer =
        known != null
            ? known
            : ByteBuffer.allocateDirect(BUFFER_BYTES + blockBytes).alignedSlice(blockBytes);
    try (FileChannel channel =
        FileChannel.open(
            file,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE,
                direct()))) {
      int end = content.limit();
      while (content.position() < end) {
        content.limit(Math.min(end, content.position() + BUFFER_BYTES));
        buffer.clear().limit(content.remaining());
        buffer.put(content).flip();
        while (buffer.hasRemaining()) {
          var _ = channel.write(buffer);
        }
      }
      channel.force(true);
    } finally {
      buffers.add(buffer);
    }
  }
}
