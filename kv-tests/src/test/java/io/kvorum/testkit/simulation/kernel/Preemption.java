// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.util.Iterator;
import java.util.List;

/** Tells from the stack whether the running thread may be preempted. */
final class Preemption {

  private static final StackWalker STACK = StackWalker.getInstance();

  /** These classes of the JDK call other code while they hold a real monitor. */
  private static final List<String> LOCKING =
      List.of("java.util.Collections$Synchronized", "java.util.concurrent.CopyOnWrite", "java.io.");

  private Preemption() {}

  /** False inside a call from the product into the testkit, and under a real monitor. */
  static boolean isAllowed() {
    return STACK.walk(frames -> isAllowed(frames.iterator()));
  }

  /**
   * False if the running code works for the simulated log or store, which use the product's files.
   */
  static boolean isCalledByProduct() {
    return STACK.walk(
        frames -> frames.noneMatch(frame -> frame.getClassName().matches(".*\\.Sim(Log|Host).*")));
  }

  private static boolean isAllowed(Iterator<StackWalker.StackFrame> innermostFirst) {
    boolean isInTestkit = false;
    while (innermostFirst.hasNext()) {
      String name = innermostFirst.next().getClassName();
      if (name.startsWith("io.kvorum.testkit.")) {
        isInTestkit |= !name.startsWith(Preemption.class.getPackageName() + ".");
      } else if (name.startsWith("io.kvorum.")) {
        if (isInTestkit) {
          return false;
        }
      } else if (!name.startsWith("java.") || LOCKING.stream().anyMatch(name::startsWith)) {
        return false;
      }
    }
    return true;
  }
}
