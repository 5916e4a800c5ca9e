// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.Transaction;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the body of a step while the step before it commits, so that long work uses a second core.
 * The caller plans each step as if the one under way did all that was planned for it. One thread.
 *
 * <p>Invariants: (1) the steps commit one at a time, in their order; (2) no step commits unless the
 * one before it has gone as planned; (3) each result or exception stems from a state with all
 * earlier steps; (4) nothing runs after {@link #close}.
 */
public final class StepQueue implements AutoCloseable {

  /** Short work, and work whose plans fail, stays in the caller's thread. */
  private static final int STEPS_ALONE = 2;

  private record UnderWay(StepLoop.Begun<?> step, BooleanSupplier end) {}

  private final StepLoop loop;
  private @Nullable UnderWay underWay;
  private int asPlanned; // so many steps in a row

  public StepQueue(StepLoop loop) {
    this.loop = loop;
  }

  /**
   * Begins a step, and ends the one before it. Throws as {@link StepLoop#commit}, for either.
   *
   * @param body may run in another thread, see {@link Aside#beforeUserCode}
   * @param done is called in this thread once the step has committed, and tells whether it has gone
   *     as planned
   * @return whether this step is under way. If not, none is: it is done, or was dropped
   */
  public <T extends @Nullable Object> boolean add(
      BiFunction<Transaction, Step, T> body, Predicate<T> done) {
    if (underWay == null && (asPlanned < STEPS_ALONE || !loop.canOverlap())) {
      boolean _ = count(done.test(loop.commit(body)));
      return false;
    }
    StepLoop.Begun<T> step = loop.begin(body);
    try {
      if (finish()) {
        step.release();
        underWay = new UnderWay(step, () -> done.test(step.end()));
      }
      return underWay != null;
    } finally {
      if (underWay == null) {
        step.close();
      }
    }
  }

  /** As {@link StepLoop#read}. If it fails, a failure of the step under way says more. */
  public <T extends @Nullable Object> T read(Supplier<T> read) {
    try {
      return loop.read(read);
    } catch (RuntimeException e) {
      boolean _ = finish();
      throw e;
    }
  }

  /** Ends the step that is under way, if any. False if it has not gone as planned. */
  public boolean finish() {
    UnderWay last = underWay;
    underWay = null;
    return last == null || count(last.end().getAsBoolean());
  }

  private boolean count(boolean isAsPlanned) {
    asPlanned = isAsPlanned ? Math.min(STEPS_ALONE, asPlanned + 1) : 0;
    return isAsPlanned;
  }

  /** After a failure of the caller: waits for the step under way, which may commit unreported. */
  @Override
  public void close() {
    if (underWay != null) {
      underWay.step().close();
    }
  }
}
