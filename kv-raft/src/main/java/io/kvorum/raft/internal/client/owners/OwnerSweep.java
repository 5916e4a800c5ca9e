// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.owners;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.OwnerRecords;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Gatherers;

/**
 * Has the register forget the owners without keys, whose names may be those of erased tenants. One
 * round marks such an entry, and a later one deletes it. For the leader of the register's group.
 *
 * @param kv the whole store
 */
public record OwnerSweep(OwnerRegister register, ReplicatedKv kv, Scheduler scheduler) {

  /** How long an entry stays marked. By then every process has noticed the mark. */
  public static final Duration NOTICE = Duration.ofMinutes(5);

  /** From one round to the next. */
  public static final Duration PERIOD = Duration.ofHours(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** One round. A change that meets a new neighbour is left to the next one. */
  public void run(Duration notice) {
    StoredOwners stored = stored();
    long seen = OwnerRecords.head(stored.group().store()).changedAt();
    long noticed = LogTime.ofMillis(stored.group().millis() - notice.toMillis());
    stored
        .within(new byte[0])
        .filter(entry -> entry.changedAt() <= seen) // a newer one would fail its whole page
        .gather(Gatherers.windowFixed(OwnerRecords.PAGE))
        .forEach(page -> sweep(page, seen, noticed));
  }

  private void sweep(List<OwnerEntry> page, long seen, long noticed) {
    StoredKeys keys = new StoredKeys(kv, ReadOptions.linearizable());
    List<OwnerEntry> turned = new ArrayList<>();
    List<OwnerEntry> gone = new ArrayList<>();
    for (OwnerEntry entry : page) {
      boolean isEmpty = !keys.hasKeys(entry);
      if (isEmpty != entry.isLeaving()) {
        turned.add(entry.leaving(isEmpty));
      } else if (isEmpty && entry.changedAt() <= noticed) {
        gone.add(entry);
      }
    }
    boolean _ = gone.isEmpty() || stored().delete(seen, gone);
    boolean _ = turned.isEmpty() || stored().put(seen, turned);
  }

  private StoredOwners stored() {
    return register.stored(scheduler.deadline(TIMEOUT));
  }
}
