// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.ReadCounts;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/** How a replica has confirmed its reads since its start. Thread-safe; counting takes no lock. */
public final class ReadCounters implements ReadCounts {

  private final List<LongAdder> reads =
      Stream.of(Way.values()).map(way -> new LongAdder()).toList();
  private final LongAdder delayedNanos = new LongAdder();

  /** A read of the newest state was confirmed in this way. */
  void read(Way way) {
    counter(way).increment();
  }

  @Override
  public long reads(Way way) {
    return counter(way).sum();
  }

  @SuppressWarnings("EnumOrdinal") // the list has the order of the constants
  private LongAdder counter(Way way) {
    return reads.get(way.ordinal());
  }

  /** Holders of read leases have held back a commit for this time. */
  void holdersDelayed(long nanos) {
    delayedNanos.add(nanos);
  }

  @Override
  public long delayedByHoldersNanos() {
    return delayedNanos.sum();
  }
}
