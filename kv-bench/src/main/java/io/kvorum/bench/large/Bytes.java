// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.large;

import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;

/**
 * A value of random bytes that costs nearly no time to make: the same block again and again, each
 * one with a number that no other block of any value has. One thread.
 */
final class Bytes extends InputStream {

  private static final int BLOCK = 1024 * 1024;
  private static final byte[] RANDOM = new byte[BLOCK];

  static {
    new Random(1).nextBytes(RANDOM);
  }

  private final long value;
  private final long length;
  private long at;

  /**
   * @param value a number that distinguishes this value from all others
   */
  Bytes(long value, long length) {
    this.value = value;
    this.length = length;
  }

  @Override
  public int read() {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int most) {
    if (at == length) {
      return -1;
    }
    int inBlock = (int) (at % BLOCK);
    int count = (int) Math.min(Math.min(most, length - at), BLOCK - inBlock);
    System.arraycopy(RANDOM, inBlock, bytes, offset, count);
    byte[] number = ByteBuffer.allocate(16).putLong(value).putLong(at / BLOCK).array();
    if (inBlock < number.length) {
      byte[] rest = Arrays.copyOfRange(number, inBlock, number.length);
      System.arraycopy(rest, 0, bytes, offset, Math.min(count, rest.length));
    }
    at += count;
    return count;
  }
}
