// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.history;

import static io.kvorum.testkit.history.Operation.NO_TIMESTAMP;

import java.util.ArrayList;
import java.util.List;

/**
 * A call under way. The client reports the call's observations and changes, and then, once, how the
 * call ended. A call that has not ended when the history is taken has an unknown outcome.
 * Thread-safe.
 *
 * <pre>{@code
 * String name = Latin.text(key); // histories are text, one char a byte
 * RecordedCall write = recorder.begin("c1", Kind.WRITE).changes(new Effect.Put(name, "1"));
 * map.put(name, "1"); // the call that is recorded
 * write.ok(7); // its commit timestamp; or refused(), or unknown()
 *
 * RecordedCall read = recorder.begin("c1", Kind.READ, new ReadPromise.Linearizable());
 * read.saw(new Observation.Point(name, map.get(name))).ok();
 * }</pre>
 */
public final class RecordedCall {

  private final HistoryRecorder recorder;
  private final String client;
  private final Kind kind;
  private final ReadPromise promise;
  private final long invokedAt;

  // guarded by this
  private final List<Observation> observations = new ArrayList<>(1);
  private final List<Effect> effects = new ArrayList<>(1);
  private long readTs = NO_TIMESTAMP;

  RecordedCall(
      HistoryRecorder recorder, String client, Kind kind, ReadPromise promise, long invokedAt) {
    this.recorder = recorder;
    this.client = client;
    this.kind = kind;
    this.promise = promise;
    this.invokedAt = invokedAt;
  }

  /**
   * Records a change, after the changes recorded so far. Call this before the change is sent to the
   * store.
   */
  public synchronized RecordedCall changes(Effect effect) {
    effects.add(effect);
    return this;
  }

  /** Records an observation. */
  public synchronized RecordedCall saw(Observation observation) {
    observations.add(observation);
    return this;
  }

  /** Records the read timestamp. */
  public synchronized RecordedCall readsAt(long timestamp) {
    readTs = timestamp;
    return this;
  }

  /** Records that a call without changes was acknowledged just now. */
  public void ok() {
    end(Outcome.OK, NO_TIMESTAMP);
  }

  /** Records that the call was acknowledged just now, as a commit at this timestamp. */
  public void ok(long commitTs) {
    end(Outcome.OK, commitTs);
  }

  /** Records that the call certainly did not take effect and never will. */
  public void refused() {
    end(Outcome.REFUSED, NO_TIMESTAMP);
  }

  /** Records that the call may have taken effect, or may yet. */
  public void unknown() {
    end(Outcome.UNKNOWN, NO_TIMESTAMP);
  }

  private void end(Outcome outcome, long commitTs) {
    recorder.ended(this, operation(outcome, commitTs));
  }

  synchronized Operation operation(Outcome outcome, long commitTs) {
    return new Operation(
        client,
        kind,
        invokedAt,
        System.nanoTime(),
        outcome,
        promise,
        readTs,
        commitTs,
        observations,
        effects);
  }
}
