// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** Writes and reads the parts of a message, one after the other. */
public final class Parts {

  private Parts() {}

  /** A message that is being written. */
  public static final class Writer {

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);

    public Writer number(long value) {
      return write(() -> out.writeLong(value));
    }

    public Writer flag(boolean value) {
      return write(() -> out.writeByte(value ? 1 : 0));
    }

    public Writer kind(int value) {
      return write(() -> out.writeByte(value));
    }

    public Writer bytes(byte @Nullable [] value) {
      return write(
          () -> {
            out.writeInt(value == null ? -1 : value.length);
            if (value != null) {
              out.write(value);
            }
          });
    }

    public int size() {
      return bytes.size();
    }

    public ByteString message() {
      return UnsafeByteOperations.unsafeWrap(bytes.toByteArray());
    }

    private interface Step {
      void run() throws IOException;
    }

    private Writer write(Step step) {
      try {
        step.run();
        return this;
      } catch (IOException e) {
        throw new UncheckedIOException("writing to an array", e);
      }
    }
  }

  /** A message that is being read; what is missing or left over is an {@link IOException}. */
  public static final class Reader {

    private final DataInputStream in;

    public Reader(ByteString message) {
      in = new DataInputStream(message.newInput());
    }

    public boolean isAtEnd() throws IOException {
      return in.available() == 0;
    }

    public int kind() throws IOException {
      return in.readByte();
    }

    public boolean flag() throws IOException {
      return in.readByte() != 0;
    }

    /** A flag at the end of a message, which earlier versions do not send. */
    boolean addedFlag() throws IOException {
      return !isAtEnd() && flag();
    }

    public long number() throws IOException {
      return in.readLong();
    }

    public byte @Nullable [] bytes() throws IOException {
      int length = in.readInt();
      if (length > in.available()) {
        throw new IOException("a part of a message is longer than the message");
      }
      return length < 0 ? null : in.readNBytes(length);
    }

    public byte[] present() throws IOException {
      byte[] bytes = bytes();
      if (bytes == null) {
        throw new IOException("a part of a message is missing");
      }
      return bytes;
    }
  }
}
