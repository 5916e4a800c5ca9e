// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.internal.codec.Hashes;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.BiFunction;

/** Hashes the replicated key space of a replica, see {@link io.kvorum.raft.KvNode#hash}. */
public final class StoreHash {

  private StoreHash() {}

  /** Passes the position that was hashed, and the hash in hexadecimal digits, to a function. */
  public static <T> T of(ReplicaState state, BiFunction<LogPosition, String, T> result) {
    while (true) {
      // Replicas collect at their own pace, so all hash what is left when it is done.
      long watermark = state.store().minRetainedTs();
      state.store().compact(watermark, () -> state.lifecycle().isClosing());
      try (MvccSnapshot snapshot = state.store().snapshot()) {
        if (state.store().minRetainedTs() == watermark) {
          return result.apply(snapshot.appliedPosition(), sha256(snapshot));
        }
      }
    }
  }

  private static String sha256(MvccSnapshot snapshot) {
    MessageDigest digest = Hashes.sha256();
    snapshot.writeTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
    return HexFormat.of().formatHex(digest.digest());
  }
}
