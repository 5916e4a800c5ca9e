// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import io.kvorum.cli.text.Shown;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The changes of an undo with their values, in a temporary file that only this run reads. One
 * thread.
 */
final class PlanFile implements AutoCloseable {

  private static final int BUFFER_BYTES = 1 << 16;
  private static final long DELETE = -1;

  /**
   * One change.
   *
   * @param length of the value; negative for a delete
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Change(byte[] key, Expected expected, long expireAt, boolean isLarge, long length) {
    boolean deletes() {
      return length < 0;
    }
  }

  interface Visitor {
    /** The stream ends with the value, and need not be read. */
    void visit(Change change, InputStream value) throws IOException;
  }

  private final Path file;
  private final DataOutputStream out;
  private long changes;

  PlanFile(Path file) throws IOException {
    this.file = file;
    this.out =
        new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES));
  }

  void add(Comparison.Finding finding) throws IOException {
    Version wanted = finding.wanted();
    Expected expected = Expected.of(finding.present());
    write(finding.key());
    out.writeLong(expected.commitTs());
    write(expected.digest());
    out.writeLong(wanted == null ? 0 : wanted.expireAt());
    out.writeBoolean(wanted != null && wanted.entry().isLarge());
    out.writeLong(wanted == null ? DELETE : wanted.entry().valueLength());
    if (wanted != null) {
      try (InputStream value = wanted.open()) {
        if (value.transferTo(out) != wanted.entry().valueLength()) {
          throw new IOException(
              "cannot undo: the old value of " + Shown.bytes(finding.key()) + " is truncated");
        }
      }
    }
    changes++;
  }

  private void write(byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  /** Visits the changes in the order in which they were added. */
  void forEach(Visitor visitor) throws IOException {
    out.flush();
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
      for (long i = 0; i < changes; i++) {
        Change change =
            new Change(
                in.readNBytes(in.readInt()),
                new Expected(in.readLong(), in.readNBytes(in.readInt())),
                in.readLong(),
                in.readBoolean(),
                in.readLong());
        Slice value = new Slice(in, Math.max(0, change.length()));
        visitor.visit(change, value);
        in.skipNBytes(value.left);
      }
    }
  }

  @Override
  public void close() throws IOException {
    out.close();
    Files.deleteIfExists(file);
  }

  /** The next bytes of a stream. */
  private static final class Slice extends InputStream {
    private final DataInputStream in;
    long left;

    Slice(DataInputStream in, long length) {
      this.in = in;
      this.left = length;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (left == 0 && length > 0) {
        return -1;
      }
      int count = (int) Math.min(length, left);
      in.readFully(into, offset, count);
      left -= count;
      return count;
    }
  }
}
