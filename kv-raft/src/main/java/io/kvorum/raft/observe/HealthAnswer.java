// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

/**
 * The result of a health check: yes or no, with a reason.
 *
 * @param reason a human-readable sentence; it may change from version to version
 */
public record HealthAnswer(boolean isYes, String reason) {

  /** Returns a positive answer with the given reason. */
  public static HealthAnswer yes(String reason) {
    return new HealthAnswer(true, reason);
  }

  /** Returns a negative answer with the given reason. */
  public static HealthAnswer no(String reason) {
    return new HealthAnswer(false, reason);
  }
}
