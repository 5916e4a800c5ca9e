// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.queue;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.time.SkippedTime;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/** The system's clock, plus the time that a test has skipped on the store's node. Thread-safe. */
public final class NodeClock implements InstantSource {
  private final ReplicatedKv kv;

  /** Found at the first use, because a lazy proxy of the store may wait for its node. */
  private volatile @Nullable SkippedTime skipped;

  public NodeClock(ReplicatedKv kv) {
    this.kv = kv;
  }

  @Override
  public Instant instant() {
    SkippedTime time = skipped;
    if (time == null) {
      time = StoreInternals.of(kv).leaseLog().skippedTime();
      skipped = time;
    }
    return Instant.now().plusNanos(time.nanos());
  }
}
