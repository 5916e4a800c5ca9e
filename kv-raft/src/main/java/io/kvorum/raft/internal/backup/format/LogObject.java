// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.raft.internal.backup.storage.FileAppender;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;

/** A log file in a bucket. It grows in memory, and {@link #sync} writes it, once. One thread. */
public final class LogObject implements FileAppender {

  public static final int FULL_BYTES = 4 << 20;

  private final ObjectStorage bucket;
  private final LogFile file;
  private final ByteArrayOutputStream content = new ByteArrayOutputStream();

  LogObject(ObjectStorage bucket, LogFile file) {
    this.bucket = bucket;
    this.file = file;
  }

  @Override
  public void add(ByteBuffer... buffers) throws IOException {
    for (ByteBuffer buffer : buffers) {
      var _ = Channels.newChannel(content).write(buffer);
    }
  }

  @Override
  public void sync() throws IOException {
    if (content.size() > LogFile.HEAD_BYTES) {
      byte[] all = content.toByteArray();
      if (!bucket.add(file.path(), all)) {
        file.checkEmpty(); // 0.4 has stored objects that hold only a head
        bucket.replace(file.path(), all);
      }
    }
  }

  @Override
  public boolean isFull() {
    return content.size() >= FULL_BYTES;
  }

  @Override
  public boolean isInPlace() {
    return true;
  }

  @Override
  public void close() {}
}
