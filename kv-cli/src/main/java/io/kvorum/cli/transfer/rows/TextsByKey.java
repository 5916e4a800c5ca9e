// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.entries.HashFile;
import io.kvorum.records.internal.Json;
import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** A map from byte arrays to texts in temporary files. One thread. */
public final class TextsByKey implements Closeable {

  private final HashFile offsets = new HashFile();
  private final RowSpool texts = new RowSpool();

  public TextsByKey() throws IOException {}

  public Optional<String> get(byte[] key) {
    long offset = offsets.get(key);
    return offset == HashFile.ABSENT
        ? Optional.empty()
        : Optional.of(Json.string(texts.get(offset).fields().get("")));
  }

  /** Returns the text that the key had before. */
  public Optional<String> putIfAbsent(byte[] key, String text) {
    Optional<String> earlier = get(key);
    if (earlier.isEmpty()) {
      offsets.putIfAbsent(key, texts.add(new RowSpool.Change(0, 0, 0, 0, Map.of("", text))));
    }
    return earlier;
  }

  @Override
  public void close() throws IOException {
    try (offsets) {
      texts.close();
    }
  }
}
