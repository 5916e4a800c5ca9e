// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.raft.internal.backup.format.Stage;
import java.util.function.Supplier;

/** Shows the progress of one {@link Stage} of a backup, check or restore. */
public interface StageMeter {

  /** Makes the meter of a stage that begins. */
  interface Factory {
    StageMeter begin(String task, String unit, long total);
  }

  void advance(long units);

  void close();

  /** Runs a call, and shows its stages and those of the threads that it starts. */
  static <T> T observe(Factory meters, Supplier<T> call) {
    return Stage.observe(
        (task, unit, total) -> {
          StageMeter meter = meters.begin(task, unit, total);
          return new Stage(meter::advance, meter::close);
        },
        call);
  }
}
