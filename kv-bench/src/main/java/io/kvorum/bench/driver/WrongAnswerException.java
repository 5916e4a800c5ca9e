// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

/** A system gave a response that cannot be correct. */
public final class WrongAnswerException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The message says what was wrong. */
  public WrongAnswerException(String message) {
    super(message);
  }
}
