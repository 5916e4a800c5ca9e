// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import org.apache.ratis.util.ExitUtils;

/**
 * Keeps Ratis from ending the process it is embedded in, and from keeping it alive. Ratis calls
 * System.exit when it cannot listen, and installs a handler that does so for any uncaught exception
 * of any thread. Its threads are daemons only if the threads that create them are daemons.
 */
final class HostProcess {

  private HostProcess() {}

  /** Disables both behaviours, and gives the process its own handler back. Idempotent. */
  static synchronized void protect() {
    Thread.UncaughtExceptionHandler own = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    ExitUtils.setTerminateOnUncaughtException(false);
    Thread.setDefaultUncaughtExceptionHandler(own);
  }
}
