// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

/**
 * The kind of a call. The kind matters only for the text of a verdict.
 *
 * <p>Example: {@link RecordedCall}.
 */
public enum Kind {
  WRITE,
  READ,
  SCAN,
  TRANSACTION
}
