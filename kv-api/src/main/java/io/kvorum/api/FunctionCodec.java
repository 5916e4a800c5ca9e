// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.function.Supplier;

/** A codec of two functions, whose checked exceptions become unchecked ones. */
record FunctionCodec<T>(Step<T, byte[]> encoder, Step<byte[], T> decoder) implements Codec<T> {

  @Override
  public byte[] encode(T value) {
    return apply(
        encoder, value, () -> "a value of " + value.getClass().getName() + " cannot be encoded");
  }

  @Override
  public T decode(byte[] bytes) {
    return apply(decoder, bytes, () -> "these " + bytes.length + " bytes cannot be decoded");
  }

  private static <A, B> B apply(Step<A, B> step, A given, Supplier<String> failed) {
    try {
      return step.apply(given);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      InvalidArgumentException invalid = new InvalidArgumentException(failed.get() + ": " + e);
      invalid.initCause(e);
      throw invalid;
    }
  }
}
