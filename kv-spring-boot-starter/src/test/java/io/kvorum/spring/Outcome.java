// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.internal.call.Daemons;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.function.Executable;

/** How a call ends, as a text that two back ends can be compared by. */
final class Outcome {

  static final String DONE = "done";

  private Outcome() {}

  /** The simple name of its exception, or {@link #DONE}. */
  static String of(Executable call) {
    try {
      call.execute();
      return DONE;
    } catch (Throwable e) {
      return e.getClass().getSimpleName();
    }
  }

  /** Runs a call in a thread of its own. */
  static <T> FutureTask<T> elsewhere(Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    Daemons.thread("another", Daemons.OWN_LOADER, task).start();
    return task;
  }
}
