// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyValue;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The first field of a schema, which closes its table while an undo writes. The rest of the schema
 * stays, so an interrupted run loses nothing that only the history could give back.
 */
enum Closure {
  OPEN("{"),
  /** Missing keys are being added. Index entries sort before rows, so a table stays sound. */
  MERGE("{\"undo\":\"merge\","),
  /** Keys are being replaced and deleted. Only a complete reset makes the table sound again. */
  RESET("{\"undo\":\"reset\",");

  private final String start;

  Closure(String start) {
    this.start = start;
  }

  static Closure of(@Nullable Version schema) {
    return MERGE.begins(schema) ? MERGE : RESET.begins(schema) ? RESET : OPEN;
  }

  /** The schema with this closure instead of its own. Any other value is returned as it is. */
  @Nullable Version set(@Nullable Version schema) {
    if (schema == null || !OPEN.begins(schema)) {
      return schema;
    }
    byte[] old = schema.entry().value();
    int from = of(schema).start.length();
    byte[] value =
        ByteBuffer.allocate(start.length() + old.length - from)
            .put(start.getBytes(UTF_8))
            .put(old, from, old.length - from)
            .array();
    return new Version(
        new KeyValue(schema.key(), value), schema.expireAt(), schema.commitTs(), schema.content());
  }

  private boolean begins(@Nullable Version schema) {
    return schema != null
        && !schema.entry().isLarge()
        && Arrays.equals(
            Arrays.copyOf(schema.entry().value(), start.length()), start.getBytes(UTF_8));
  }
}
