// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import io.kvorum.api.ReadOptions;

/**
 * The promise of a read about the state that it shows. Each read is checked against its own
 * promise.
 *
 * <p>Example: {@link RecordedCall}.
 */
public sealed interface ReadPromise {

  /**
   * Shows every write that any replica acknowledged before the read began. A leader-lease read
   * makes the same promise.
   */
  record Linearizable() implements ReadPromise {}

  /** Shows at least the commits up to the timestamp. */
  record AtLeast(long timestamp) implements ReadPromise {}

  /**
   * Shows exactly the commits up to the timestamp, at any time and on any replica: no later commit
   * may land at or below the timestamp.
   */
  record At(long timestamp) implements ReadPromise {}

  /** Shows a state that was current at most {@code maxAgeNanos} before the read began. */
  record Stale(long maxAgeNanos) implements ReadPromise {}

  /** The promise of a read with these options. */
  static ReadPromise of(ReadOptions options) {
    return switch (options) {
      case ReadOptions.AtLeast read -> new AtLeast(read.commitTs());
      case ReadOptions.At read -> new At(read.timestamp());
      case ReadOptions.Stale read -> new Stale(read.maxAge().toNanos());
      default -> new Linearizable();
    };
  }
}
