// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KvPage;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.cli.text.Progress;
import io.kvorum.records.internal.tools.Rows;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/**
 * Finds the stored key of which a spreadsheet has made a new one, as 7 of 007. The first key in
 * doubt causes one scan of the table. One thread.
 */
final class RetypedKeys implements Closeable {

  private final Rows table;

  /** The stored keys, by each result of their conversion. */
  private final TextsByKey keys = new TextsByKey();

  private boolean isScanned;

  RetypedKeys(Rows table) throws IOException {
    this.table = table;
  }

  Optional<String> originalOf(String key) throws IOException {
    for (String meaning : Retyping.meanings(key)) {
      if (!isScanned) {
        scan();
      }
      Optional<String> original = keys.get(meaning.getBytes(UTF_8));
      if (original.isPresent()) {
        return original;
      }
    }
    return Optional.empty();
  }

  private void scan() throws IOException {
    isScanned = true;
    try (Progress progress = new Progress("comparing keys", "rows", -1)) {
      long rows = 0;
      String token = null;
      do {
        KvPage<String> page =
            table.list().map(Rows.Row::keyText).pageWithin(token, PageLimit.of(500));
        for (String key : page.items()) {
          remember(key);
        }
        rows += page.items().size();
        progress.reached(rows);
        token = page.next();
      } while (token != null);
    }
  }

  private void remember(String key) throws IOException {
    for (String result : Retyping.changes(key)) {
      keys.putIfAbsent(result.getBytes(UTF_8), key);
    }
  }

  @Override
  public void close() throws IOException {
    keys.close();
  }
}
