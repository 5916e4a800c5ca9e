// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.range.CallCursor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of each user, in both formats.
 *
 * <pre>
 * kvorum.session/user/ user id   ->   nothing; the key as {@link Codec#ofRecord} writes it
 * </pre>
 */
final class SessionIndex {

  private static final String PREFIX = "kvorum.session/user/";
  private static final Codec<Login> LOGIN = Codec.ofRecord(Login.class);
  private static final byte[] NOTHING = {};

  private final ReplicatedKv kv;
  private final KvMap<Login, byte[]> logins;

  private record Login(String user, String id) {}

  SessionIndex(ReplicatedKv kv) {
    this.kv = kv;
    this.logins = kv.unregisteredMap(PREFIX, LOGIN, Codec.bytes());
  }

  /** Does nothing without a user. */
  void add(Transaction tx, @Nullable String user, String id, @Nullable Duration timeToLive) {
    if (user != null && timeToLive == null) {
      logins.in(tx).put(new Login(user, id), NOTHING);
    } else if (user != null && timeToLive != null) {
      logins.in(tx).put(new Login(user, id), NOTHING, timeToLive);
    }
  }

  void remove(Transaction tx, @Nullable String user, String id) {
    if (user != null) {
      logins.in(tx).remove(new Login(user, id));
    }
  }

  /** The ids of a user's sessions at a timestamp. */
  List<String> ids(String user, long timestamp) {
    List<String> ids = new ArrayList<>();
    KeyRange range = KeyRange.of(first(user), first(user + '\0'));
    try (MvccCursor cursor = CallCursor.of(kv.openCursor(range, ReadOptions.at(timestamp)))) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        ids.add(LOGIN.decode(Arrays.copyOfRange(key, PREFIX.length(), key.length)).id());
      }
    }
    return ids;
  }

  private static byte[] first(String user) {
    byte[] login = LOGIN.encode(new Login(user, ""));
    return ByteBuffer.allocate(PREFIX.length() + login.length)
        .put(PREFIX.getBytes(UTF_8))
        .put(login)
        .array();
  }
}
