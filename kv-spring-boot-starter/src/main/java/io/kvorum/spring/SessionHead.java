// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.Codec;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The rarely changing fields of a session of format 2. Numbers and fields are encoded as in {@link
 * SessionState}.
 *
 * <pre>
 * version (1 byte: 2)  key (16 bytes)  id field  created  timeout  due (8 bytes each)
 * hasExpired (1 byte)  hasUser (1 byte)  [user field]  count (4 bytes)  count * name field
 * </pre>
 *
 * @param key stays the same when the id changes
 * @param timeout how long the session lives after an access; negative: for ever
 * @param names the names of the attributes
 * @param due the timestamp at which the clean-up checks the session; 0: never
 * @param hasExpired whether the expiry was published
 */
record SessionHead(
    UUID key,
    String id,
    Instant created,
    Duration timeout,
    @Nullable String user,
    Set<String> names,
    long due,
    boolean hasExpired) {

  static final Codec<SessionHead> CODEC = Codec.of(SessionHead::encode, SessionHead::decode);

  private static final int VERSION = 2;

  SessionHead dueAt(long timestamp, boolean expired) {
    return new SessionHead(key, id, created, timeout, user, names, timestamp, expired);
  }

  private byte[] encode() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(VERSION);
    out.writeLong(key.getMostSignificantBits());
    out.writeLong(key.getLeastSignificantBits());
    SessionState.write(out, Codec.utf8().encode(id));
    out.writeLong(created.toEpochMilli());
    out.writeLong(timeout.toMillis());
    out.writeLong(due);
    out.writeBoolean(hasExpired);
    out.writeBoolean(user != null);
    if (user != null) {
      SessionState.write(out, Codec.utf8().encode(user));
    }
    out.writeInt(names.size());
    for (String name : new TreeSet<>(names)) {
      SessionState.write(out, Codec.utf8().encode(name));
    }
    return bytes.toByteArray();
  }

  private static SessionHead decode(byte[] bytes) throws IOException {
    DataInputStream in = SessionState.afterVersion(bytes, VERSION);
    UUID key = new UUID(in.readLong(), in.readLong());
    String id = text(in);
    Instant created = Instant.ofEpochMilli(in.readLong());
    Duration timeout = Duration.ofMillis(in.readLong());
    long due = in.readLong();
    boolean hasExpired = in.readBoolean();
    String user = in.readBoolean() ? text(in) : null;
    Set<String> names = new HashSet<>();
    for (int count = in.readInt(); count > 0; count--) {
      names.add(text(in));
    }
    return new SessionHead(key, id, created, timeout, user, names, due, hasExpired);
  }

  private static String text(DataInputStream in) throws IOException {
    return Codec.utf8().decode(SessionState.field(in));
  }
}
