// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import java.util.Random;

/** The seed of a randomized test: fixed, unless {@code kvorum.seed} is a number or "random". */
public final class Seeds {

  private static final long FIXED = 20_261_123L;

  private Seeds() {}

  /** Returns the seed, and prints the option that repeats it. */
  public static long of(Class<?> test) {
    String setting = System.getProperty("kvorum.seed", "");
    long seed =
        switch (setting) {
          case "" -> FIXED;
          case "random" -> new Random().nextLong();
          default -> Long.parseLong(setting);
        };
    System.out.println(test.getSimpleName() + ": -Dkvorum.seed=" + seed);
    return seed;
  }
}
