// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import io.kvorum.api.KeyValue;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Lays entries out as text. */
interface EntryOutput {
  /**
   * Adds the next entry.
   *
   * @param expiry null if there is none to be written
   */
  void add(KeyValue entry, @Nullable Instant expiry) throws IOException;
}
