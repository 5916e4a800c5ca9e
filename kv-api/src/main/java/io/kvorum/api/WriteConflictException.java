// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.text.KeyText;

/**
 * A key has changed since the write's start timestamp, or a value that a replicated transaction has
 * read has expired. Nothing was written. Read again and try again.
 *
 * <pre>{@code
 * byte[] read = store.getAt(key, startTs);
 * Mutation write = Mutation.put(key, longer(read));
 * try {
 *   store.applyMutations(List.of(write), List.of(key), startTs, store.lastCommitTs() + 1);
 *   return true; // and the key is unchanged since it was read
 * } catch (WriteConflictException e) { // another write has changed e.key(): read again
 *   return false;
 * }
 * }</pre>
 */
public final class WriteConflictException extends ConflictException {

  private static final long serialVersionUID = 1L;

  private final ConflictKind kind;
  private final byte[] key;

  public WriteConflictException(ConflictKind kind, byte[] key, long startTs, long latestCommitTs) {
    this(
        kind,
        key,
        "its latest commit timestamp "
            + latestCommitTs
            + " is above the start timestamp "
            + startTs
            + "; read again at a newer timestamp and retry");
  }

  /** Creates the exception for a transaction whose reads were checked elsewhere. */
  public WriteConflictException(ConflictKind kind, byte[] key) {
    this(kind, key, "it has changed since the transaction began; run the transaction again");
  }

  private WriteConflictException(ConflictKind kind, byte[] key, String why) {
    super(
        "conflict on "
            + (kind == ConflictKind.WRITE ? "written" : "read")
            + " key "
            + KeyText.of(key)
            + ": "
            + why);
    this.kind = kind;
    this.key = key.clone();
  }

  /** Returns the first key in conflict, in the order the keys were checked. */
  @Override
  public byte[] key() {
    return key.clone();
  }

  /** Returns whether that key was to be written or had been read. */
  public ConflictKind kind() {
    return kind;
  }
}
