// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.entries;

import io.kvorum.api.InvalidArgumentException;
import java.util.function.Supplier;

/** The user's input cannot be used; the message is one sentence for the user. */
public final class InvalidInputException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public InvalidInputException(String message) {
    super(message);
  }

  /** Makes a call whose arguments the user has typed, so that their refusal is bad input. */
  public static <T> T ifRefused(Supplier<T> call) {
    try {
      return call.get();
    } catch (InvalidArgumentException e) {
      throw new InvalidInputException(String.valueOf(e.getMessage()));
    }
  }
}
