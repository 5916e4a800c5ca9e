// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.DiskError;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/** Looks through the exceptions in which a future wraps the failure of another future. */
public final class CompletionCause {

  /** The reason when the time was over. */
  private static final String NO_ANSWER = "no answer";

  private CompletionCause() {}

  /** The exception with which the first future of a chain has failed. */
  public static Throwable of(Throwable error) {
    Throwable cause = error;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Why a question to another replica has failed, in words for people. */
  public static String reason(Throwable error) {
    Throwable cause = of(error);
    return cause instanceof TimeoutException ? NO_ANSWER : DiskError.reason(cause);
  }
}
