// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.format.SharedStrings;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.records.internal.Json;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.Map;
import java.util.function.Consumer;

/** Checked rows in a temporary file, so that exactly these are written. One thread. */
final class RowSpool implements Closeable {

  /**
   * A row that is new or different.
   *
   * @param bytes about how long its stored and its new value are
   * @param expireAt a timestamp, 0 for never, or {@link #KEPT}
   * @param expected see {@link RowDrafts.Draft}
   */
  record Change(long line, int bytes, long expireAt, long expected, Map<String, Object> fields) {
    static final long KEPT = -1;

    Change(long line, int bytes, Map<String, Object> fields) {
      this(line, bytes, KEPT, 0, fields);
    }
  }

  private static final int HEAD_BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

  private final FileChannel file = Source.temporaryFile();
  private final DataOutputStream out =
      new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), 1 << 16));
  private long end;

  RowSpool() throws IOException {}

  /** Returns the row's offset. */
  long add(Change change) throws IOException {
    byte[] json = Json.bytes(change.fields());
    out.writeInt(json.length);
    out.writeLong(change.line());
    out.writeInt(change.bytes());
    out.writeLong(change.expireAt());
    out.writeLong(change.expected());
    out.write(json);
    long offset = end;
    end += HEAD_BYTES + json.length;
    return offset;
  }

  Change get(long offset) throws IOException {
    ByteBuffer head = head(offset);
    byte[] json = SharedStrings.read(file, offset + HEAD_BYTES, head.getInt()).array();
    return new Change(
        head.getLong(), head.getInt(), head.getLong(), head.getLong(), Json.parse(json));
  }

  /** Reads all rows in their order, with few calls of the system. No row is added afterwards. */
  void forEach(Consumer<Change> reader) throws IOException {
    out.flush();
    DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(Channels.newInputStream(file.position(0)), 1 << 16));
    for (long offset = 0; offset < end; ) {
      byte[] json = new byte[in.readInt()];
      long line = in.readLong();
      int bytes = in.readInt();
      long expireAt = in.readLong();
      long expected = in.readLong();
      in.readFully(json);
      reader.accept(new Change(line, bytes, expireAt, expected, Json.parse(json)));
      offset += HEAD_BYTES + json.length;
    }
  }

  /** The offset of the following row, or {@link #end}. The first row is at 0. */
  long next(long offset) throws IOException {
    return offset + HEAD_BYTES + head(offset).getInt();
  }

  long end() {
    return end;
  }

  private ByteBuffer head(long offset) throws IOException {
    out.flush();
    return SharedStrings.read(file, offset, HEAD_BYTES);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
