// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;

/**
 * The texts that the cells of a workbook refer to by number. A spreadsheet saves all texts so,
 * which is why they are kept in temporary files and not in memory. One thread.
 */
public final class SharedStrings implements Closeable {

  /** UTF-16, one text after the other. */
  private final FileChannel texts;

  /** A long for the start of each text, and one for the end of the last. */
  private final FileChannel offsets;

  private long count;

  SharedStrings() throws IOException {
    texts = Source.temporaryFile();
    try {
      offsets = Source.temporaryFile();
    } catch (IOException e) {
      texts.close();
      throw e;
    }
  }

  /** Reads the table; once, before the first {@link #get}. */
  void load(XmlPart table) throws IOException {
    OutputStream toTexts = new BufferedOutputStream(Channels.newOutputStream(texts));
    DataOutputStream toOffsets =
        new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(offsets)));
    long end = 0;
    toOffsets.writeLong(end);
    while (table.next()) {
      if (table.is("si")) {
        String text = table.string();
        ByteBuffer bytes = ByteBuffer.allocate(text.length() * Character.BYTES);
        bytes.asCharBuffer().put(text); // an encoder would replace a lone surrogate
        toTexts.write(bytes.array());
        end += bytes.capacity();
        toOffsets.writeLong(end);
        count++;
      }
    }
    toTexts.flush();
    toOffsets.flush();
  }

  long count() {
    return count;
  }

  /**
   * @param index below {@link #count}
   */
  String get(int index) throws IOException {
    ByteBuffer bounds = read(offsets, (long) index * Long.BYTES, 2 * Long.BYTES);
    long start = bounds.getLong();
    return read(texts, start, (int) (bounds.getLong() - start)).asCharBuffer().toString();
  }

  public static ByteBuffer read(FileChannel file, long start, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, start + bytes.position()) < 0) {
        throw new EOFException("a temporary file is truncated");
      }
    }
    return bytes.flip();
  }

  @Override
  public void close() throws IOException {
    try (texts) {
      offsets.close();
    }
  }
}
