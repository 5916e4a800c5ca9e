// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

/**
 * Packets or fsyncs that were delayed.
 *
 * @param nanos for which they were held, in all
 */
public record Held(long count, long nanos) {

  /** Nothing was delayed. */
  public static final Held NOTHING = new Held(0, 0);

  /** Both together. */
  public Held plus(Held other) {
    return new Held(count + other.count, nanos + other.nanos);
  }

  /** The increase since an earlier reading. */
  public Held since(Held earlier) {
    return new Held(count - earlier.count, nanos - earlier.nanos);
  }

  /** The mean time for which a packet or fsync was held; 0 if there was none. */
  public double meanMillis() {
    return count == 0 ? 0 : nanos / 1e6 / count;
  }
}
