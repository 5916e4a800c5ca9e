// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import io.kvorum.api.InvalidArgumentException;
import org.jspecify.annotations.Nullable;

/** Refuses a bad argument, and names it in the message. */
public final class Preconditions {

  private Preconditions() {}

  public static <T> T notNull(@Nullable T value, String name) {
    if (value == null) {
      throw new InvalidArgumentException(name + " is null; it must not be");
    }
    return value;
  }

  public static void positive(long value, String name) {
    if (value < 1) {
      throw new InvalidArgumentException(name + " is " + value + "; it must be positive");
    }
  }

  public static <T extends Comparable<T>> T between(T value, T min, T max, String name) {
    if (notNull(value, name).compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new InvalidArgumentException(
          name + " is " + value + "; it must be between " + min + " and " + max);
    }
    return value;
  }
}
