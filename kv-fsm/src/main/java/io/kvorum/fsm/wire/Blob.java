// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.internal.codec.Hashes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Stands for bytes of a large value that are kept beside the log. Equal bytes are the same blob.
 *
 * @param sha256 of the bytes, as 64 lower-case hex digits
 * @param length in bytes, 1 or more
 */
public record Blob(String sha256, int length) {

  private static final HexFormat HEX = HexFormat.of();
  private static final int HASH_BYTES = 32;

  /** The length of what {@link #encode} returns. */
  public static final int ENCODED_BYTES = HASH_BYTES + Integer.BYTES;

  /** Refuses arguments that name no blob. */
  public Blob {
    if (!isHash(sha256) || length < 1) {
      throw new MalformedCommandException(
          "invalid blob of a large value: SHA-256 \"" + sha256 + "\", " + length + " bytes", null);
    }
  }

  /** The blob with the remaining bytes of a buffer, which is left as it is. */
  public static Blob of(ByteBuffer content) {
    MessageDigest digest = Hashes.sha256();
    digest.update(content.duplicate());
    return new Blob(HEX.formatHex(digest.digest()), content.remaining());
  }

  /** The bytes that stand for the blob in the log and in the store: the hash, u32 length. */
  public byte[] encode() {
    return ByteBuffer.allocate(ENCODED_BYTES).put(HEX.parseHex(sha256)).putInt(length).array();
  }

  /**
   * Decodes the bytes of {@link #encode}.
   *
   * @throws MalformedCommandException if they stand for no blob
   */
  public static Blob decode(byte[] bytes) {
    if (bytes.length != ENCODED_BYTES) {
      throw new MalformedCommandException(
          "cannot decode a blob reference from " + bytes.length + " bytes", null);
    }
    return new Blob(HEX.formatHex(bytes, 0, HASH_BYTES), lengthOf(bytes));
  }

  /** The length of the blob that such bytes stand for. */
  public static int lengthOf(byte[] encoded) {
    return ByteBuffer.wrap(encoded).getInt(HASH_BYTES);
  }

  /** Whether a text can be the hash of a blob. */
  public static boolean isHash(String text) {
    return text.length() == 2 * HASH_BYTES
        && text.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
  }
}
