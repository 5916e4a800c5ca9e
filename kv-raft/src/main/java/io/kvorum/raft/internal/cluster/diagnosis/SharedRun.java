// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lets the callers that come during a run of some work share its result. Thread-safe. */
final class SharedRun<T> {

  private final Supplier<T> work;

  // Written under this.
  private volatile long runs;
  private @Nullable T last;

  SharedRun(Supplier<T> work) {
    this.work = work;
  }

  /** The result of a run that has ended after this call began. */
  T get() {
    long seen = runs;
    synchronized (this) {
      T result = last;
      if (result == null || runs == seen) {
        result = work.get();
        last = result;
        runs = seen + 1;
      }
      return result;
    }
  }
}
