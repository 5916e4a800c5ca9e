// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.rpc;

import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/** The id of the sender's history before a request, and the answer of a node with another one. */
public final class HistoryPrefix {

  /** Why a node of another history counts as unreachable. */
  static final String TROUBLE =
      "it has another history, because it was founded or restored apart; stop the side that is not wanted, move its data directories away, and let it join";

  static final ByteString OTHER_HISTORY = ByteString.copyFrom(new byte[] {PeerGrammar.VERSION, 75});

  private static final ByteString HEAD = ByteString.copyFrom(new byte[] {PeerGrammar.VERSION, 18});
  private static final int BYTES = HEAD.size() + 2 * Long.BYTES;

  private HistoryPrefix() {}

  /** The request as a node of this history sends it; null: the node knows none. */
  static ByteString add(@Nullable UUID history, ByteString request) {
    return history == null ? request : of(history).concat(request);
  }

  /**
   * Has a request answered without its prefix, unless the sender has another history.
   *
   * @param own the history of this node; null if it knows none
   */
  public static CompletableFuture<ByteString> answer(
      @Nullable UUID own,
      ByteString message,
      Function<ByteString, CompletableFuture<ByteString>> answers) {
    if (message.size() < BYTES || !message.startsWith(HEAD)) {
      return answers.apply(message);
    }
    return own == null || message.startsWith(of(own))
        ? answers.apply(message.substring(BYTES))
        : CompletableFuture.completedFuture(OTHER_HISTORY);
  }

  private static ByteString of(UUID history) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    HEAD.copyTo(bytes);
    bytes.putLong(history.getMostSignificantBits()).putLong(history.getLeastSignificantBits());
    return UnsafeByteOperations.unsafeWrap(bytes.array());
  }
}
