// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The end of a file, on a disk or in a bucket. One thread. */
public interface FileAppender extends Closeable {

  /** Adds the remaining bytes of the buffers; not yet durable. */
  void add(ByteBuffer... buffers) throws IOException;

  void sync() throws IOException;

  /** Whether further bytes should go into a new file. */
  boolean isFull();

  /** False if the path is known to lead no more to this file, with all bytes that were written. */
  boolean isInPlace() throws IOException;
}
