// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A key with its hash, which is computed once for all lookups. */
final class HashedKey {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] bytes;
  private final long hash;

  /** Takes the array. */
  HashedKey(byte[] bytes) {
    this(bytes, hash(bytes));
  }

  private HashedKey(byte[] bytes, long hash) {
    this.bytes = bytes;
    this.hash = hash;
  }

  /** This key with an array of its own. */
  HashedKey copy() {
    return new HashedKey(bytes.clone(), hash);
  }

  /** Must not be changed. */
  byte[] bytes() {
    return bytes;
  }

  /** All 64 bits are as good as random, also for keys that count. */
  long hash() {
    return hash;
  }

  /* Eight bytes at a time: keys are hashed for each write on each replica. */
  private static long hash(byte[] bytes) {
    long hash = bytes.length;
    int at = 0;
    for (; at <= bytes.length - Long.BYTES; at += Long.BYTES) {
      hash = mix(hash ^ (long) LONG.get(bytes, at));
    }
    long rest = 0;
    for (; at < bytes.length; at++) {
      rest = (rest << Byte.SIZE) | (bytes[at] & 0xFF);
    }
    return mix(mix(hash ^ rest));
  }

  /* Each step can be undone, so that no two values become one. */
  private static long mix(long bits) {
    long product = bits * 0x9E3779B97F4A7C15L; // 2^64 divided by the golden ratio
    return product ^ (product >>> 32);
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof HashedKey other && hash == other.hash && Arrays.equals(bytes, other.bytes);
  }

  @Override
  public int hashCode() {
    return (int) hash;
  }
}
