// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.api.KvException;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** It is not certain that this replica leads; another replica may. The read tries again. */
public final class NotConfirmedException extends KvException {

  private static final long serialVersionUID = 1L;

  public NotConfirmedException(String message) {
    super(message);
  }

  /** Describes an attempt that ended with this error. */
  public static String why(@Nullable Throwable error) {
    Throwable cause = error == null ? null : CompletionCause.of(error);
    if (cause == null || cause instanceof TimeoutException) {
      return "no answer";
    }
    return cause.getMessage() == null ? cause.toString() : cause.getMessage();
  }
}
