// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.text.KeyText;

/**
 * The codec of a {@link KvMap} cannot decode a stored key or value, or an edit would lose a part of
 * the value. Another program, or another version of the codec, has written it. The message names
 * the key.
 *
 * <pre>{@code
 * try {
 *   return ages.get("ann");
 * } catch (CodecException e) { // no number: written by other code
 *   kv.delete(e.key());
 *   return null;
 * }
 * }</pre>
 */
public final class CodecException extends KvException {

  private static final long serialVersionUID = 1L;

  private final byte[] key;

  /**
   * Creates the exception for an entry that cannot be decoded.
   *
   * @param part "key" or "value"
   */
  public CodecException(String part, byte[] key, RuntimeException cause) {
    super(
        "the "
            + part
            + " of the entry "
            + KeyText.of(key)
            + " cannot be decoded; it was probably written with another codec: "
            + cause.getMessage(),
        cause);
    this.key = key.clone();
  }

  CodecException(byte[] key, String problem) {
    super("the value of the entry " + KeyText.of(key) + " " + problem, null);
    this.key = key.clone();
  }

  /** Returns the stored key, with the prefix of its map; a fresh array. */
  public byte[] key() {
    return key.clone();
  }
}
