// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

/** Calls on keys of their own, and the promises that their results must keep. */
interface Workload {

  /** Makes one call, or a few. Many actions may be under way. May throw a {@code KvException}. */
  void act(Session session);

  /** Makes the last calls, on the healed cluster. It is run again after a {@code KvException}. */
  void judge(Session session);

  /** Whether an action waits for nothing but its calls, so that a crowd can repeat it. */
  default boolean isBrief() {
    return true;
  }
}
