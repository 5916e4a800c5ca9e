// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

/**
 * How a call ended.
 *
 * <p>Example: {@link History}.
 */
public enum Outcome {
  /** The call was acknowledged: it took effect between its invocation and its completion. */
  OK,
  /** The call certainly did not take effect and never will. */
  REFUSED,
  /** The call takes effect once, at any time after its invocation, or never. */
  UNKNOWN
}
