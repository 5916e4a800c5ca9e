// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.codec.DecimalCodec;
import io.kvorum.api.internal.codec.RecordCodec;
import java.util.function.Function;

/** See {@link Codec#as}. A map looks through it at the codec that makes the bytes. */
final class AdaptedCodec<T, U> implements Codec<U> {

  private final Codec<T> base;
  private final Function<? super T, ? extends U> from;
  private final Function<? super U, ? extends T> to;
  private final Codec<U> steps;

  AdaptedCodec(
      Codec<T> base, Function<? super T, ? extends U> from, Function<? super U, ? extends T> to) {
    this.base = base;
    this.from = from;
    this.to = to;
    this.steps =
        new FunctionCodec<>(
            value -> base.encode(to.apply(value)), bytes -> from.apply(base.decode(bytes)));
  }

  /** The codec below all adapters. */
  static Codec<?> baseOf(Codec<?> codec) {
    return codec instanceof AdaptedCodec<?, ?> adapted ? baseOf(adapted.base) : codec;
  }

  /** The codec that also writes the scale of its decimals; the same one if it has none. */
  @SuppressWarnings({"unchecked", "ReferenceEquality"}) // each keeps its type
  static <V> Codec<V> withScale(Codec<V> codec) {
    Codec<?> scaled =
        switch (codec) {
          case AdaptedCodec<?, ?> adapted -> adapted.withScale();
          case RecordCodec<?> records -> records.withScale();
          default -> codec == DecimalCodec.PLAIN ? DecimalCodec.WITH_SCALE : codec;
        };
    return (Codec<V>) scaled;
  }

  @SuppressWarnings("ReferenceEquality")
  private Codec<U> withScale() {
    Codec<T> scaled = withScale(base);
    return scaled == base ? this : new AdaptedCodec<>(scaled, from, to);
  }

  @Override
  public byte[] encode(U value) {
    return steps.encode(value);
  }

  @Override
  public U decode(byte[] bytes) {
    return steps.decode(bytes);
  }
}
