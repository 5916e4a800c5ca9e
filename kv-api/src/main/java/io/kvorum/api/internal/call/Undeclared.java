// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import org.jspecify.annotations.Nullable;

/** Kotlin, Scala and Lombok throw checked exceptions undeclared. This passes them on. */
public final class Undeclared {

  private Undeclared() {}

  /** Throws its argument as it is. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "DoNotCallSuggester"})
  public static <T extends @Nullable Object, E extends Throwable> T raise(Throwable thrown)
      throws E {
    throw (E) thrown;
  }
}
