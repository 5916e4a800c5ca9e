// SPDX-License-Identifier: Apache-2.0
package io.kvorum.metrics;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.raft.observe.Call;
import io.kvorum.raft.observe.CallOutcome;
import io.kvorum.raft.observe.TimeObserver;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the durations of calls in timers. A timer is registered at its first sample, because most
 * pairs of call and outcome never occur.
 */
final class CallTimers implements TimeObserver {

  private record Ended(Call call, CallOutcome outcome) {}

  private final Meters meters;
  private final Map<Ended, Timer> calls = new ConcurrentHashMap<>();

  CallTimers(Meters meters) {
    this.meters = meters;
  }

  @Override
  public void called(Call call, CallOutcome outcome, long nanos) {
    calls.computeIfAbsent(new Ended(call, outcome), this::register).record(nanos, NANOSECONDS);
  }

  private Timer register(Ended ended) {
    boolean write = ended.call().isWrite();
    return meters.timer(
        write ? "kvorum.writes" : "kvorum.reads",
        write ? "Calls that write" : "Calls that read",
        Tags.of("kind", lower(ended.call()), "outcome", lower(ended.outcome())));
  }

  private static String lower(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
