// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.group.blob.LocalBlobs;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Reads a backup that a release up to 0.11 has written as a stream: a snapshot stream of the store,
 * preceded by the blobs that the store refers to, if any. The parent package specifies the bytes.
 */
public final class BackupStream {

  private static final byte[] MAGIC = "KVPARTS1".getBytes(US_ASCII);
  private static final int BLOB = 1;
  private static final int END = 0;
  private static final String BAD_START = "the backup is damaged at the start of a large value";

  private BackupStream() {}

  /**
   * Reads a backup stream to its end.
   *
   * @param in must support marks
   * @throws StoreCorruptException if a blob was cut or changed
   */
  public static void read(InputStream in, CheckpointableStore store, LocalBlobs blobs)
      throws IOException {
    in.mark(MAGIC.length);
    if (Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
      try {
        readBlobs(new DataInputStream(in), blobs);
      } catch (EOFException e) {
        throw new StoreCorruptException(
            "the backup is truncated in the middle of a large value", e);
      } catch (MalformedCommandException e) {
        throw new StoreCorruptException(BAD_START, e);
      }
    } else {
      in.reset();
    }
    store.restore(in);
  }

  private static void readBlobs(DataInputStream in, LocalBlobs blobs) throws IOException {
    for (int next = in.readByte(); next != END; next = in.readByte()) {
      byte[] head = new byte[Blob.ENCODED_BYTES];
      in.readFully(head);
      Blob blob = next == BLOB ? Blob.decode(head) : null;
      if (blob == null || blob.length() > BlobStore.BLOB_BYTES) {
        throw new StoreCorruptException(BAD_START, null);
      }
      byte[] content = new byte[blob.length()];
      in.readFully(content);
      if (!Blob.of(ByteBuffer.wrap(content)).equals(blob)) {
        throw new StoreCorruptException("the backup is damaged within a large value", null);
      }
      blobs.store(blob, ByteBuffer.wrap(content));
    }
  }
}
