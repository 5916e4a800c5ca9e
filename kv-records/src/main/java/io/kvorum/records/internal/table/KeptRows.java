// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.RowCodec;
import java.util.Map;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the rows of one write as they were when they were added, in bounded memory: a lazy
 * collection may reuse their parts, and a transaction may run again. One thread.
 *
 * <p>The first rows stay trees, and further ones stay JSON. Rows beyond what a group can commit are
 * encoded again, and must not have changed.
 */
public final class KeptRows {

  private static final int TREE_BYTES = 1 << 20;
  private static final int JSON_BYTES = 32 << 20;

  private @Nullable Map<String, Object> newest; // measured only if another row follows
  private long treeBytes;
  private long jsonBytes;

  /** Encodes a row now, and returns the source of its tree. */
  public <R> Supplier<Map<String, Object>> add(RowCodec<R> codec, R row) {
    Map<String, Object> tree = codec.tree(row);
    treeBytes += newest == null ? 0 : Json.heapOf(newest);
    newest = treeBytes > TREE_BYTES ? null : tree;
    if (newest != null) {
      return () -> tree;
    }
    byte[] json = codec.bytes(tree);
    jsonBytes += json.length;
    if (jsonBytes <= JSON_BYTES) {
      return () -> Json.parse(json);
    }
    long checksum = checksum(json);
    return () -> unchanged(codec.tree(row), checksum);
  }

  private static Map<String, Object> unchanged(Map<String, Object> tree, long checksum) {
    if (checksum(Json.bytes(tree)) != checksum) {
      throw new InvalidArgumentException(
          "a row has changed during the write; rows beyond the first "
              + (JSON_BYTES >> 20)
              + " MiB must not share parts that change. Write fewer rows at once");
    }
    return tree;
  }

  private static long checksum(byte[] json) {
    CRC32C crc = new CRC32C();
    crc.update(json);
    return crc.getValue();
  }
}
