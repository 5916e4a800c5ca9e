// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** A checkpoint that a caller copies, file by file and part by part. One thread at a time. */
final class HeldCopy implements AutoCloseable {

  private static final int PART_BYTES = 1 << 20;

  private final CheckpointExport.Source source;
  private @Nullable InputStream file;
  private String path = "";
  private long position;

  HeldCopy(CheckpointExport.Source source) {
    this.source = source;
  }

  CheckpointExport.Source source() {
    return source;
  }

  /** The next bytes of a file; none at its end. */
  ByteString part(String wanted, long offset) throws IOException {
    InputStream open = file;
    if (open == null || !path.equals(wanted) || position != offset) {
      closeFile();
      open = source.open(wanted);
      file = open;
      path = wanted;
      open.skipNBytes(offset);
      position = offset;
    }
    byte[] part = open.readNBytes(PART_BYTES);
    position += part.length;
    return UnsafeByteOperations.unsafeWrap(part);
  }

  private void closeFile() throws IOException {
    InputStream open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    try {
      closeFile();
    } finally {
      source.close();
    }
  }
}
