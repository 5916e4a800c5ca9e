// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.Random;

/** SplitMix64. Unlike {@link Random}'s own generator, it draws unrelated numbers for near seeds. */
final class SeededRandom extends Random {

  private long state;

  SeededRandom(long seed) {
    super(0);
    state = mix(seed);
  }

  static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }

  @Override
  public long nextLong() {
    state += 0x9e3779b97f4a7c15L;
    return mix(state);
  }

  @Override
  protected int next(int bits) {
    return (int) (nextLong() >>> (64 - bits));
  }
}
