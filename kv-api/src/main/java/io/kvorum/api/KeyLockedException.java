// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.text.KeyText;

/**
 * A prepared transaction, which may still commit, locks a key of the write, or an older transaction
 * has reserved it. Nothing was written. Try again a little later.
 *
 * <p>Example: {@link ConflictException}.
 */
public final class KeyLockedException extends ConflictException {

  private static final long serialVersionUID = 1L;

  private final byte[] key;

  public KeyLockedException(byte[] key) {
    super(
        "key "
            + KeyText.of(key)
            + " is locked by a prepared transaction, or reserved by an older one; try again when it has ended");
    this.key = key.clone();
  }

  /** Returns the first locked key that was found; a fresh array. */
  @Override
  public byte[] key() {
    return key.clone();
  }
}
