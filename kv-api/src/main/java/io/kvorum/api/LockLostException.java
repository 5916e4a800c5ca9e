// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * The holder of a lock had lost it before its guarded write, and the next holder may have written
 * since. Nothing was written. Stop the work, or take the lock again and repeat the reads.
 *
 * <p>Example: {@link ConflictException}.
 */
public final class LockLostException extends ConflictException {

  private static final long serialVersionUID = 1L;

  private final byte[] key;

  /** Creates the exception for the lock with this name, which is stored under this key. */
  public LockLostException(String name, byte[] key) {
    super(
        "the lock \""
            + name
            + "\" is no longer held, so nothing was written: it was released, or its lease"
            + " was not renewed in time");
    this.key = key.clone();
  }

  @Override
  public byte[] key() {
    return key.clone();
  }
}
