// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import java.util.List;

/** Calls on keys of their own, and the promises that their results must keep. */
interface Workload {

  /** Makes one call, or a few. Many actions may be under way. May throw a {@code KvException}. */
  void act(Session session);

  /** Makes the last calls, on the healed cluster. It is run again after a {@code KvException}. */
  void judge(Session session);

  /** The keys around and among its own at which a range may begin. */
  List<String> borders();

  /** Whether an action waits for nothing but its calls, so that a crowd can repeat it. */
  default boolean isBrief() {
    return true;
  }

  /** An action of a burst. */
  default void rush(Session session) {
    act(session);
  }
}
