// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

/** A store that counts how its replica has confirmed reads, for the metrics. */
public interface ReadCounts {
  /** How a read of the newest state was confirmed. */
  enum Way {
    /** By a lease, without a message. */
    LOCAL,
    /** With a message, although its options allow a local read. */
    ASKED,
    /** With a round, because it must rely on no clock. */
    LINEARIZABLE
  }

  long reads(Way way);

  /** For how long holders of read leases have held back commits while the replica led. */
  long delayedByHoldersNanos();
}
