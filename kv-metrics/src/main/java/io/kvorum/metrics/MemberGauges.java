// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * A gauge for each member of the group. Members come and go, so each read of a gauge checks that
 * the gauges match the members. The gauge of a new member appears at the next read.
 */
final class MemberGauges {

  private final Object mutex = new Object();
  private final Readings readings;
  private final Meters meters;
  // Guarded by mutex.
  private final Map<String, Gauge> known = new HashMap<>();

  MemberGauges(Readings readings, Meters meters) {
    this.readings = readings;
    this.meters = meters;
  }

  void register() {
    synchronized (mutex) {
      Set<String> members = readings.newest().raft().behind().keySet();
      if (members.equals(known.keySet())) {
        return;
      }
      for (Map.Entry<String, Gauge> each : Map.copyOf(known).entrySet()) {
        if (!members.contains(each.getKey())) {
          meters.remove(each.getValue());
          known.remove(each.getKey());
        }
      }
      for (String member : members) {
        if (!known.containsKey(member)) {
          known.put(member, gauge(member));
        }
      }
    }
  }

  private Gauge gauge(String member) {
    return meters.gauge(
        "kvorum.entries.behind",
        "Committed entries that a member lacks, as far as this replica has heard",
        null,
        Tags.of("member", member),
        readings.number(s -> {
          register();
          return s.raft().behind().get(member);
        }));
  }
}
