// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The bytes, version 1, integers big-endian:
 *
 *   token := u8 version  u8 flags  u64 timestamp  [u32 length start]  [u32 length end]
 *   flags := 1 reverse, 2 has a start, 4 has an end
 *
 * The range is the remainder of the scan, so the token needs no last key of its own.
 */

/**
 * The position at which a scan continues. Any replica accepts it, until its timestamp is older than
 * the retention. All pages of a scan show the state that the first page has read, without gaps or
 * repeats.
 *
 * <p>A token grants a read of any range that it names, so never accept one from an untrusted
 * caller. The tokens of {@link KvListing#page} are safe for that.
 *
 * <pre>{@code
 * ScanPage first = kv.firstPage(range, 3);
 * byte[] token = first.next().orElseThrow().toBytes(); // for a trusted process only
 * ScanPage second = kv.scanPage(ScanToken.fromBytes(token), 3); // on any replica
 * }</pre>
 *
 * @param remaining the keys that are still to come
 * @param timestamp the state that the scan reads
 * @param reverse whether the scan goes downwards
 */
public record ScanToken(KeyRange remaining, long timestamp, boolean reverse) {

  private static final byte VERSION = 1;
  private static final int REVERSE = 1;
  private static final int HAS_START = 2;
  private static final int HAS_END = 4;
  private static final int HEAD = 2 + Long.BYTES;

  public ScanToken {
    Preconditions.notNull(remaining, "remaining");
    if (timestamp < 0) {
      throw new InvalidArgumentException("the scan token has the invalid timestamp " + timestamp);
    }
  }

  /** Returns the token as bytes, for another trusted process. */
  public byte[] toBytes() {
    byte[] start = remaining.start();
    byte[] end = remaining.end();
    int flags =
        (reverse ? REVERSE : 0) | (start == null ? 0 : HAS_START) | (end == null ? 0 : HAS_END);
    ByteBuffer bytes = ByteBuffer.allocate(HEAD + lengthOf(start) + lengthOf(end));
    bytes.put(VERSION).put((byte) flags).putLong(timestamp);
    put(bytes, start);
    put(bytes, end);
    return bytes.array();
  }

  /**
   * Decodes the bytes that {@link #toBytes} returned.
   *
   * @throws InvalidArgumentException if the bytes are not a token
   */
  public static ScanToken fromBytes(byte[] bytes) {
    Preconditions.notNull(bytes, "bytes");
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (in.remaining() < HEAD || in.get() != VERSION) {
      throw damaged();
    }
    int flags = in.get();
    long timestamp = in.getLong();
    byte[] start = (flags & HAS_START) == 0 ? null : take(in);
    byte[] end = (flags & HAS_END) == 0 ? null : take(in);
    if (in.hasRemaining() || (flags & ~(REVERSE | HAS_START | HAS_END)) != 0) {
      throw damaged();
    }
    return new ScanToken(new KeyRange(start, end), timestamp, (flags & REVERSE) != 0);
  }

  private static int lengthOf(byte @Nullable [] key) {
    return key == null ? 0 : Integer.BYTES + key.length;
  }

  private static void put(ByteBuffer bytes, byte @Nullable [] key) {
    if (key != null) {
      bytes.putInt(key.length).put(key);
    }
  }

  private static byte[] take(ByteBuffer in) {
    int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw damaged();
    }
    byte[] key = new byte[length];
    in.get(key);
    return key;
  }

  private static InvalidArgumentException damaged() {
    return new InvalidArgumentException(
        "invalid scan token (expected format version " + VERSION + "); begin the scan anew");
  }
}
