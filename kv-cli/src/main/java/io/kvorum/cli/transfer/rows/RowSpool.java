// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.transfer.format.SharedStrings;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.records.internal.Json;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/** Checked rows in a temporary file, so that exactly these are written. One thread. */
final class RowSpool implements AutoCloseable {

  /**
   * A row that is new or different.
   *
   * @param bytes about how long its stored and its new value are
   * @param expireAt a timestamp, 0 for never, or {@link #KEPT}
   * @param expected see {@link RowDrafts.Draft}
   */
  record Change(long line, int bytes, long expireAt, long expected, Map<String, Object> fields) {
    static final long KEPT = -1;

    Change withFields(Map<String, ?> others) {
      return new Change(line, bytes, expireAt, expected, new LinkedHashMap<>(others));
    }
  }

  private static final int HEAD_BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

  private final FileChannel file = Source.temporaryFile();
  private final DataOutputStream out =
      new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), 1 << 16));
  private long end;

  RowSpool() throws IOException {}

  /** Returns the row's offset. */
  long add(Change change) {
    byte[] json = Json.bytes(change.fields());
    try {
      out.writeInt(json.length);
      out.writeLong(change.line());
      out.writeInt(change.bytes());
      out.writeLong(change.expireAt());
      out.writeLong(change.expected());
      out.write(json);
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
    end += HEAD_BYTES + json.length;
    return end - HEAD_BYTES - json.length;
  }

  Change get(long offset) {
    ByteBuffer head = read(offset, HEAD_BYTES);
    return parse(offset, head.getInt(), head);
  }

  /** Reads all rows in their order. */
  void forEach(Consumer<Change> reader) {
    for (long offset = 0; offset < end; ) {
      ByteBuffer head = read(offset, HEAD_BYTES);
      int length = head.getInt();
      reader.accept(parse(offset, length, head));
      offset += HEAD_BYTES + length;
    }
  }

  private Change parse(long offset, int length, ByteBuffer head) {
    Map<String, Object> fields = Json.parse(read(offset + HEAD_BYTES, length).array());
    return new Change(head.getLong(), head.getInt(), head.getLong(), head.getLong(), fields);
  }

  private ByteBuffer read(long offset, int length) {
    try {
      out.flush();
      return SharedStrings.read(file, offset, length);
    } catch (IOException e) {
      throw RunFolder.noTemporaryFile(e);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
