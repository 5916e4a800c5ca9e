// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.Arrays;
import java.util.Random;

/**
 * The call sites of the product at which threads of this seed stall, as with FoundationDB's
 * buggify. A site stalls less often the more often it is passed, so rare sites get as much
 * attention as hot loops.
 */
public final class Stalls {

  private static final int SITES = 1 << 16;

  /** A site stalls at half of its passes when it has been passed this often, times the share. */
  private static final int HALF_AT = 2;

  /** A stall lasts up to one of these times, or else up to the limit. */
  private static final long[] USUAL_NANOS = {1_000_000, 1_000_000, 10_000_000, 50_000_000};

  private static final int USUAL_STALLS_FOR_A_LONG_ONE = 200;

  private final Random random;
  private final long salt;
  private final int[] passes = new int[SITES];
  private int oneIn;
  private long limitNanos;

  Stalls(Random random) {
    this.random = random;
    this.salt = random.nextLong();
  }

  /** Picks one of so many sites for the rest of the seed; 0 picks none, as at first. */
  public void pick(int oneIn) {
    this.oneIn = oneIn;
  }

  /** Sets the longest stall; 0, as at first, for none. */
  public void limit(long nanos) {
    limitNanos = nanos;
  }

  /** Makes all sites count as rare again. */
  public void renew() {
    Arrays.fill(passes, 0);
  }

  /** How long a thread is to stall now; mostly 0. */
  long nanosAt(int site) {
    if (oneIn == 0 || limitNanos == 0) {
      return 0;
    }
    long hash = SeededRandom.mix(salt + site) >>> 1;
    int half = HALF_AT * oneIn;
    if (hash / SITES % oneIn != 0
        || random.nextInt(half + passes[(int) (hash % SITES)]++) >= half) {
      return 0;
    }
    long longest =
        random.nextInt(USUAL_STALLS_FOR_A_LONG_ONE) == 0
            ? limitNanos
            : USUAL_NANOS[random.nextInt(USUAL_NANOS.length)];
    return 1 + random.nextLong(Math.min(longest, limitNanos));
  }
}
