// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * The read timestamp lies below the watermark: its versions may be gone. Or the timestamp belongs
 * to commits that a restore or a recovery has left out.
 *
 * <pre>{@code
 * try {
 *   return store.getAt(key, timestamp);
 * } catch (ReadTimestampCompactedException e) { // too long ago: the oldest that is left
 *   return store.getAt(key, e.oldestReadable());
 * }
 * }</pre>
 */
public final class ReadTimestampCompactedException extends KvException {

  private static final long serialVersionUID = 1L;

  private final long oldestReadable;

  public ReadTimestampCompactedException(long readTs, long oldestReadable) {
    this(
        "read timestamp "
            + readTs
            + " was compacted; the oldest that can be read is "
            + oldestReadable,
        oldestReadable);
  }

  /** Creates the exception for a reason other than the watermark. */
  public ReadTimestampCompactedException(String message, long oldestReadable) {
    super(message);
    this.oldestReadable = oldestReadable;
  }

  /** Returns the lowest timestamp above the refused timestamp that can be read now. */
  public long oldestReadable() {
    return oldestReadable;
  }
}
