// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.ratis.RatisInternals.LogWriter;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;

/**
 * The direct buffers that the logs of a node's additional groups share. Ratis gives each log a
 * buffer for its longest entry. Here a log keeps a small one, and borrows a large one from a long
 * entry until the next fsync. Thread-safe.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>Only the writer's own thread exchanges its buffer, between two of its tasks.
 *   <li>A buffer is given back only when it is empty and the writer has let go of it. So no log can
 *       write the bytes of another one. A log that closes or fails keeps its loan as garbage.
 *   <li>No writer waits for another one: if no buffer is spare, it makes one.
 * </ol>
 */
final class LogBuffers {

  static final int OWN_BYTES = 64 * 1024;

  /** Ratis writes an entry with its length and a checksum. */
  private static final int FRAME_BYTES = 16;

  private static final int MAX_SPARE = 2;

  private final Queue<ByteBuffer> spare = new ArrayBlockingQueue<>(MAX_SPARE);

  /** Has a log take part, within a second. All logs must have buffers of one size. */
  void share(RaftLog log) {
    RatisInternals.writerOf(log)
        .ifPresent(writer -> writer.beforeEachTask(new Borrower(log, writer)::prepare));
  }

  private ByteBuffer take(int bytes) {
    ByteBuffer free = spare.poll();
    try {
      return free != null ? free : ByteBuffer.allocateDirect(bytes);
    } catch (OutOfMemoryError e) { // an error would end the writer without a word
      throw new IllegalStateException(
          "not enough direct memory to write a large log entry; raise -XX:MaxDirectMemorySize", e);
    }
  }

  /** Confined to the thread of one writer. */
  private final class Borrower {

    private final RaftLog log;
    private final LogWriter writer;
    private final int largeBytes;
    private final ByteBuffer own = ByteBuffer.allocateDirect(OWN_BYTES);
    private @Nullable ByteBuffer original;
    private @Nullable ByteBuffer borrowed;

    Borrower(RaftLog log, LogWriter writer) {
      ByteBuffer given = writer.buffer();
      this.log = log;
      this.writer = writer;
      this.original = given;
      this.largeBytes = given.capacity();
    }

    /**
     * @param entryBytes of the next task; 0 if it writes no entry, or there is none
     */
    void prepare(long entryBytes) {
      if (log.isOpened()) { // else the closing thread may be writing the buffer out
        letGo();
      }
      if (original == null && borrowed == null && entryBytes + FRAME_BYTES > OWN_BYTES) {
        borrowed = take(largeBytes).put(own.flip());
        own.clear();
        writer.writeOpenFileThrough(borrowed);
      }
    }

    private void letGo() {
      if (original != null && original.position() == 0) {
        writer.replaceBuffer(own);
        PlatformDependent.freeDirectBuffer(original);
        original = null;
      } else if (borrowed != null && borrowed.position() == 0) {
        writer.writeOpenFileThrough(own);
        if (!spare.offer(borrowed.clear())) {
          PlatformDependent.freeDirectBuffer(borrowed);
        }
        borrowed = null;
      } else if (borrowed != null && !writer.hasOpenFile()) {
        // Ratis ignores an error while it closes a file, and then checks its own buffer alone.
        throw new IllegalStateException(
            "internal error: a Raft log file was closed before its last entries were written");
      }
    }
  }
}
