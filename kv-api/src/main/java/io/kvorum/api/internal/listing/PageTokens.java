// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.internal.codec.Digest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A token is unpadded base64url of these bytes:
 *
 *   token    := u8 version (2)  checksum  lastKey
 *   checksum := 8 bytes of the Digest of the direction, the range's bounds and lastKey
 *
 * The direction is one byte: 1 if reversed, plus 2 for a merged listing or 4 for one of groups. In
 * these two, lastKey is a Position.
 *
 * The checksum catches mistakes, and is no secret. A token is safe because it holds neither a range
 * nor a timestamp: a forged one can only skip entries of the range that the caller names.
 */

/** Writes and parses the page tokens of one listing. */
public record PageTokens(KeyRange range, boolean reverse, Kind kind) {
  /** What the listing is sorted by. */
  public enum Kind {
    KEYS(0),
    MERGED(2),
    GROUPS(4);

    private final int flag;

    Kind(int flag) {
      this.flag = flag;
    }
  }

  private static final byte VERSION = 2;
  private static final int CHECKSUM_BYTES = 8;
  private static final int HEAD_BYTES = 1 + CHECKSUM_BYTES;
  private static final int MAX_CHARS =
      (HEAD_BYTES + Integer.BYTES + 2 * MvccStore.MAX_KEY_BYTES + 2) / 3 * 4;
  private static final byte[] UNBOUNDED = {};

  /** The token of the page after this key. */
  public String after(byte[] lastKey) {
    byte[] checksum =
        Digest.of(
            CHECKSUM_BYTES,
            new byte[] {(byte) (kind.flag + (reverse ? 1 : 0))},
            Objects.requireNonNullElse(range.start(), UNBOUNDED),
            Objects.requireNonNullElse(range.end(), UNBOUNDED),
            lastKey);
    ByteBuffer token = ByteBuffer.allocate(HEAD_BYTES + lastKey.length);
    token.put(VERSION).put(checksum).put(lastKey);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(token.array());
  }

  /** The last position of the previous page; null for the first page. */
  public byte @Nullable [] positionOf(@Nullable String token) {
    if (token == null || token.isEmpty()) {
      return null;
    }
    byte[] lastKey = keyOf(token);
    if (lastKey == null
        || (kind == Kind.KEYS
            && (lastKey.length > MvccStore.MAX_KEY_BYTES || !range.contains(lastKey)))
        || !after(lastKey).equals(token)) {
      // The token is untrusted input, so it stays out of the message and of logs.
      throw new InvalidArgumentException(
          "the page token is damaged or belongs to another listing; start again without a token");
    }
    return lastKey;
  }

  private static byte @Nullable [] keyOf(String token) {
    if (token.length() > MAX_CHARS) {
      return null;
    }
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(token);
      return bytes.length > HEAD_BYTES ? Arrays.copyOfRange(bytes, HEAD_BYTES, bytes.length) : null;
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
  }
}
