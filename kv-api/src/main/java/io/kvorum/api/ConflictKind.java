// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * Whether a refused write was in conflict on a key that it writes or on a key that it has read.
 *
 * <p>Example: {@link ConflictClass}.
 */
public enum ConflictKind {
  /** A key that the write would change has a version newer than the write's start timestamp. */
  WRITE,
  /**
   * A key that was read has a version newer than the write's start timestamp. In a replicated
   * transaction the value may also have expired since.
   */
  READ
}
