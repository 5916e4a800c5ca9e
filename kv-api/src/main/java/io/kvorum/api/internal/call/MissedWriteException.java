// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import io.kvorum.api.internal.text.KeyText;

/** A body reads through the store what it has written through its transaction. */
public final class MissedWriteException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  public final byte[] key;

  public MissedWriteException(byte[] key) {
    super(
        "a read without in(tx) would miss the transaction's own write of "
            + KeyText.of(key)
            + ". Read through the transaction, as in map.in(tx).get(key), or pass"
            + " ReadOptions.linearizable() to read what is committed");
    this.key = key;
  }
}
