// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.api.KeyValue;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lays entries out in a file. */
public interface EntryOutput {
  /**
   * Adds the next entry.
   *
   * @param expiry null if there is none to be written
   */
  void add(KeyValue entry, @Nullable Instant expiry) throws IOException;

  /** Follows the last entry, and writes all that is still missing. */
  void finish() throws IOException;

  /** What a user of the file should know. */
  default List<String> warnings() {
    return List.of();
  }
}
