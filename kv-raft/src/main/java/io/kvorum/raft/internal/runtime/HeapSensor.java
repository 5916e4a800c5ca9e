// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import java.lang.management.ManagementFactory;
import java.lang.ref.SoftReference;
import java.util.function.BooleanSupplier;

/**
 * Tells whether the heap has run out since the last question. The JVM clears all soft references
 * before it throws OutOfMemoryError on any thread, and otherwise keeps one that is in use. One
 * thread at a time, about once a second.
 */
public final class HeapSensor implements BooleanSupplier {

  /** With this option ordinary collections clear soft references, which then tell nothing. */
  private static final boolean IS_BLIND =
      ManagementFactory.getRuntimeMXBean()
          .getInputArguments()
          .contains("-XX:SoftRefLRUPolicyMSPerMB=0");

  private SoftReference<Object> canary = new SoftReference<>(new Object());

  @Override
  public boolean getAsBoolean() {
    if (IS_BLIND || canary.get() != null) {
      return false;
    }
    canary = new SoftReference<>(new Object());
    return true;
  }
}
