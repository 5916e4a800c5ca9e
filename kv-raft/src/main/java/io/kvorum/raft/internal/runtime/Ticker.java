// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.time.Instant;

/** The clock of the runtime. A test of retries or timeouts gives a {@link Scheduler} its own. */
public interface Ticker {

  /** The clocks of this host. */
  Ticker SYSTEM =
      new Ticker() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public long epochMillis() {
          return System.currentTimeMillis();
        }
      };

  /** Monotonic time; only differences have a meaning. */
  long nanos();

  /** Milliseconds since 1970; may jump. */
  long epochMillis();

  /** The same as an instant. */
  default Instant now() {
    return Instant.ofEpochMilli(epochMillis());
  }
}
