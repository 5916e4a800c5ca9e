// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.raft.internal.net.protocol.NodeProto.RangeProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** Writes and reads the parts of a message, one after the other. */
final class Parts {

  private Parts() {}

  /** A message that is being written. */
  static final class Writer {

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);

    Writer number(long value) {
      return write(() -> out.writeLong(value));
    }

    Writer flag(boolean value) {
      return write(() -> out.writeByte(value ? 1 : 0));
    }

    Writer kind(int value) {
      return write(() -> out.writeByte(value));
    }

    Writer bytes(byte @Nullable [] value) {
      return write(
          () -> {
            out.writeInt(value == null ? -1 : value.length);
            if (value != null) {
              out.write(value);
            }
          });
    }

    int size() {
      return bytes.size();
    }

    ByteString message() {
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
        throw new UncheckedIOException("internal error: could not encode the routes", e);
      }
    }
  }

  /** A message that is being read; missing or surplus bytes cause an {@link IOException}. */
  static final class Reader {

    private final DataInputStream in;

    Reader(ByteString message) {
      in = new DataInputStream(message.newInput());
    }

    boolean isAtEnd() throws IOException {
      return in.available() == 0;
    }

    int kind() throws IOException {
      return in.readByte();
    }

    boolean flag() throws IOException {
      return in.readByte() != 0;
    }

    long number() throws IOException {
      return in.readLong();
    }

    byte @Nullable [] bytes() throws IOException {
      int length = in.readInt();
      if (length > in.available()) {
        throw new IOException("malformed message: a field extends past its end");
      }
      return length < 0 ? null : in.readNBytes(length);
    }

    byte[] rest() throws IOException {
      return in.readAllBytes();
    }

    byte[] present() throws IOException {
      byte[] bytes = bytes();
      if (bytes == null) {
        throw new IOException("malformed message: a field is missing");
      }
      return bytes;
    }
  }

  /** The bounds of a range. */
  static RangeProto range(Reader in) throws IOException {
    return Protos.range(KeyRange.of(in.bytes(), in.bytes()));
  }

  static Writer range(Writer out, RangeProto range) {
    KeyRange keys = Protos.range(range);
    return out.bytes(keys.start()).bytes(keys.end());
  }

  static String text(Reader in) throws IOException {
    return new String(in.present(), UTF_8);
  }
}
