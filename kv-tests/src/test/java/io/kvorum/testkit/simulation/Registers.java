// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.testkit.chaos.ChaosClients;
import io.kvorum.testkit.history.BasicKv;
import io.kvorum.testkit.history.HistoryChecker;
import io.kvorum.testkit.history.HistoryRecorder;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.history.RecordedWatch;
import io.kvorum.testkit.history.RecordingKv;
import io.kvorum.testkit.history.Verdict;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Writes, transactions, a watch and every kind of read on a few keys, judged by {@link
 * HistoryChecker}. That needs one order of commits, so the keys may move but stay in one range.
 */
final class Registers implements Workload, Watch.Events {

  private final Load load;
  private final String prefix;
  private final KeyRange range;
  private final Watch watch;
  private final HistoryRecorder recorder = new HistoryRecorder();
  private final AtomicLong values = new AtomicLong();
  private final Map<String, Runnable> clients = new HashMap<>();
  private @Nullable RecordedWatch recorded;

  /** For the call that begins now. */
  private @Nullable BasicKv next;

  private long last;

  Registers(Load load, String prefix) {
    this.load = load;
    this.prefix = prefix;
    range = KeyRange.prefix(Latin.bytes(prefix));
    watch = new Watch(load, range, this);
  }

  @Override
  public List<String> borders() {
    return List.of(prefix, prefix + "~~");
  }

  @Override
  public void act(Session session) {
    watch.tend(session);
    next = new AnyCall(session, load.random);
    clients.computeIfAbsent(session.name(), this::client).run();
  }

  private Runnable client(String name) {
    RecordingKv kv = new RecordingKv(recorder, name, () -> Objects.requireNonNull(next));
    return ChaosClients.random(kv, prefix, load.random, values);
  }

  @Override
  public void begin(Session session, long afterTs) {
    recorded = recorder.watch("watch", prefix, prefix + "~", afterTs);
  }

  @Override
  public void next(CommitEvent event) {
    RecordedWatch run = Objects.requireNonNull(recorded);
    if (!event.changes().isEmpty()) {
      run.delivered(event);
    }
    run.completeThrough(event.commitTs());
  }

  @Override
  public void judge(Session session) {
    RecordingKv kv = new RecordingKv(recorder, "judge", () -> new AnyCall(session, load.random));
    byte[] value = Latin.bytes("v" + values.incrementAndGet());
    watch.finish(
        session,
        () -> last = kv.put(Latin.bytes(prefix + "last"), value).timestamp(),
        () -> watch.seen() >= last);
    var _ = kv.scan(range, 100);
    if (load.isDataKept()) {
      Verdict verdict = HistoryChecker.check(recorder.history());
      load.check(!(verdict instanceof Verdict.Violation), verdict::toString);
      load.kernel.count("load: histories " + verdict.getClass().getSimpleName());
    }
  }
}
