// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP session of format 1. Numbers are big-endian, a field is its length (4 bytes) and its
 * bytes, and texts are UTF-8.
 *
 * <pre>
 * version (1 byte: 1)  created  accessed  timeout (8 bytes each, milliseconds)
 * hasUser (1 byte)  [user field]  count (4 bytes)  count * (name field, value field)
 * [shared (8 bytes, milliseconds)]
 * </pre>
 *
 * @param timeout how long the session lives after an access; negative: for ever
 * @param attributes in the form of Java serialization
 * @param shared null in a record that release 0.3 has stored, which has no grace period.
 */
record SessionState(
    Instant created,
    Instant accessed,
    Duration timeout,
    @Nullable String user,
    Map<String, byte[]> attributes,
    @Nullable Instant shared) {

  static final Codec<SessionState> CODEC = Codec.of(SessionState::encode, SessionState::decode);

  private static final int VERSION = 1;

  SessionState sharedAt(Instant time) {
    return new SessionState(created, accessed, timeout, user, attributes, time);
  }

  private byte[] encode() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(VERSION);
    out.writeLong(created.toEpochMilli());
    out.writeLong(accessed.toEpochMilli());
    out.writeLong(timeout.toMillis());
    out.writeBoolean(user != null);
    if (user != null) {
      write(out, Codec.utf8().encode(user));
    }
    out.writeInt(attributes.size());
    for (Map.Entry<String, byte[]> attribute : attributes.entrySet()) {
      write(out, Codec.utf8().encode(attribute.getKey()));
      write(out, attribute.getValue());
    }
    if (shared != null) {
      out.writeLong(shared.toEpochMilli());
    }
    return bytes.toByteArray();
  }

  static void write(DataOutputStream out, byte[] field) throws IOException {
    out.writeInt(field.length);
    out.write(field);
  }

  private static SessionState decode(byte[] bytes) throws IOException {
    DataInputStream in = afterVersion(bytes, VERSION);

    Instant created = Instant.ofEpochMilli(in.readLong());
    Instant accessed = Instant.ofEpochMilli(in.readLong());
    Duration timeout = Duration.ofMillis(in.readLong());
    String user = in.readBoolean() ? Codec.utf8().decode(field(in)) : null;
    Map<String, byte[]> attributes = new TreeMap<>();
    for (int count = in.readInt(); count > 0; count--) {
      attributes.put(Codec.utf8().decode(field(in)), field(in));
    }
    Instant shared = in.available() == 0 ? null : Instant.ofEpochMilli(in.readLong());
    return new SessionState(created, accessed, timeout, user, attributes, shared);
  }

  static byte[] field(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0 || length > in.available()) {
      throw new IOException("a stored session is truncated");
    }
    return in.readNBytes(length);
  }

  /** Reads the first byte of a stored session, which must be this format's number. */
  static DataInputStream afterVersion(byte[] bytes, int expected) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    int version = in.readUnsignedByte();
    if (version != expected) {
      throw new IOException(
          "a stored session has format "
              + version
              + ", but this release supports only format "
              + expected);
    }
    return in;
  }
}
