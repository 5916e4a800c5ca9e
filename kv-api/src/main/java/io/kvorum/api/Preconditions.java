// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import org.jspecify.annotations.Nullable;

/** Checks the arguments of the types in this package. */
final class Preconditions {

  private Preconditions() {}

  /** Refuses null, and names the argument in the message. */
  static void notNull(@Nullable Object value, String name) {
    if (value == null) {
      throw new InvalidArgumentException(name + " is null; it must not be");
    }
  }
}
