// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The error of a simulated disk. */
public final class DiskFailure extends IOException {

  private static final String MARK = " (simulated)";

  public DiskFailure(String reason) {
    super(reason + MARK);
  }

  /** Whether a failure goes back to such an error. Some failures keep only its text. */
  public static boolean isBehind(@Nullable Throwable failure) {
    return failure != null
        && (String.valueOf(failure.getMessage()).contains(MARK) || isBehind(failure.getCause()));
  }
}
