// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.LargeValue;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.fsm.interpret.UploadChecksum;
import io.kvorum.fsm.wire.UploadState;
import io.kvorum.raft.internal.group.blob.BlobReaders;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A value that is read piece by piece: from records, which an open cursor pins, or from blobs that
 * records refer to.
 */
final class StoredValue extends LargeValue {

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  /** The bytes that a record stands for. */
  interface Content {
    byte[] of(byte[] piece);
  }

  private final RecordCursor records;
  private final Content content;
  private final BlobReaders.Reader reader;
  private final UploadState whole;
  private long taken;
  private int checksum;

  // A close by any thread sets the flag, and then drops the chunk.
  private volatile boolean closed;
  private volatile ByteBuffer chunk = NOTHING;

  /**
   * @param records stands on the record of the upload, before its pieces; closed with this
   * @param reader closed with this, too
   */
  StoredValue(RecordCursor records, long length, Content content, BlobReaders.Reader reader) {
    this.records = records;
    this.content = content;
    this.reader = reader;
    this.whole = UploadState.decode(records.value());
    if (whole.length() != length) {
      throw corrupt("has " + whole.length() + " bytes instead of the expected " + length);
    }
  }

  @Override
  public long length() {
    return whole.length();
  }

  @Override
  public int read() throws IOException {
    ByteBuffer bytes = unread();
    return bytes.hasRemaining() ? bytes.get() & 0xFF : -1;
  }

  @Override
  public int read(byte[] into, int offset, int count) throws IOException {
    Objects.checkFromIndexSize(offset, count, into.length);
    if (count == 0) {
      return 0;
    }
    ByteBuffer bytes = unread();
    if (!bytes.hasRemaining()) {
      return -1;
    }
    int copied = Math.min(count, bytes.remaining());
    bytes.get(into, offset, copied);
    return copied;
  }

  @Override
  public int available() throws IOException {
    checkOpen();
    return chunk.remaining();
  }

  /** The rest of the current chunk, or else the next chunk; empty at the end of the value. */
  private ByteBuffer unread() throws IOException {
    ByteBuffer current = chunk; // before the check: a dropped chunk must not pass for the end
    checkOpen();
    return current.hasRemaining() || taken == whole.length() ? current : nextChunk();
  }

  private ByteBuffer nextChunk() throws IOException {
    StackReserve.check();
    byte[] bytes;
    try {
      if (!records.next()) {
        throw corrupt("ends after " + taken + " of " + whole.length() + " bytes");
      }
      byte[] piece = records.value();
      checksum = UploadChecksum.next(checksum, piece);
      bytes = content.of(piece);
    } catch (IllegalStateException e) {
      throw closedException(e);
    } catch (TryLaterException e) {
      close();
      throw new IOException(
          "the rest of the value is temporarily unavailable; open it again later", e);
    }
    taken += bytes.length;
    boolean differs = taken == whole.length() && checksum != whole.checksum();
    if (bytes.length == 0 || taken > whole.length() || differs) {
      throw corrupt("differs from the bytes that were written");
    }
    ByteBuffer next = ByteBuffer.wrap(bytes);
    chunk = next;
    return next;
  }

  private void checkOpen() throws IOException {
    if (closed) {
      throw closedException(null);
    }
  }

  static IOException closedException(@Nullable Throwable cause) {
    return new IOException(
        "cannot read the value: the stream is closed, or the replica was closed or"
            + " reloaded; to read the value, open it again",
        cause);
  }

  private static StoreCorruptException corrupt(String what) {
    return new StoreCorruptException("stored data is damaged: a large value " + what, null);
  }

  @Override
  public void close() {
    StackReserve.checkStep();
    closed = true;
    chunk = NOTHING;
    records.close();
    reader.close();
  }
}
