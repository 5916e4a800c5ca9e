// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.records.internal.Json;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The JSON of a table's rows or a queue's payloads, for one version of their record type. */
record RowCodec<R>(String name, Class<R> type, Binding.OfRecord binding) implements Codec<R> {

  @Override
  public byte[] encode(R row) {
    return Json.bytes(rewrite(binding.encode(row), binding.shape(), null));
  }

  @Override
  public R decode(byte[] bytes) {
    return decode(Json.parse(bytes));
  }

  R decode(Map<String, Object> tree) {
    return requireNonNull(type.cast(binding.decode(tree)));
  }

  /** The tree to store for an encoded row that replaces a stored row, see {@link Rewrite}. */
  Map<String, Object> rewrite(
      @Nullable Object encoded, Shape current, @Nullable Map<String, Object> stored) {
    return Json.object(Rewrite.of(name, binding, current, encoded, stored));
  }
}
