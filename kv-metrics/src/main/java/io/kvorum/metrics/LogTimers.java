// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.raft.observe.TimeObserver;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;

/** Records the durations of a replica's log entries and fsyncs in timers. */
final class LogTimers implements TimeObserver {

  private final Meters meters;
  private final Timer waiting;
  private final Timer log;
  private final Timer majority;
  private final Timer apply;
  private final Timer fsync;

  LogTimers(Meters meters) {
    this.meters = meters;
    this.waiting = stage("waiting");
    this.log = stage("log");
    this.majority = stage("majority");
    this.apply = stage("apply");
    this.fsync = meters.timer("kvorum.log.fsync", "Fsyncs of the Raft log", Tags.empty());
  }

  private Timer stage(String name) {
    return meters.timer(
        "kvorum.write.stages",
        "Time that the leader's entries spend in each stage",
        Tags.of("stage", name));
  }

  @Override
  public void applied(EntryTimes entry) {
    waiting.record(entry.waiting(), NANOSECONDS);
    log.record(entry.log(), NANOSECONDS);
    majority.record(entry.majority(), NANOSECONDS);
    apply.record(entry.apply(), NANOSECONDS);
  }

  @Override
  public void logFsynced(long nanos) {
    fsync.record(nanos, NANOSECONDS);
  }
}
