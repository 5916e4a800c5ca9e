// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

import io.kvorum.api.ConflictException;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import org.jspecify.annotations.Nullable;

/** The end of a call, named after the exceptions. */
public enum CallOutcome {
  /** The call returned. */
  SUCCESS,
  /** Other writes or transactions were faster. */
  CONFLICT,
  /** Too much was in flight. */
  OVERLOADED,
  /** A disk had less than its reserve left. */
  DISK_FULL,
  /** No leader could be reached in time. The call had no effect. */
  UNAVAILABLE,
  /** The deadline passed before the outcome was known. */
  UNKNOWN,
  /** The replica has failed. */
  FAILED,
  /** The call was refused for another reason, or the body of a transaction threw. */
  REFUSED;

  /** The outcome for an exception; null if none was thrown. */
  public static CallOutcome of(@Nullable Throwable error) {
    if (error == null) {
      return SUCCESS;
    } else if (!(error instanceof KvException)) {
      return REFUSED;
    } else if (error instanceof ConflictException) {
      return CONFLICT;
    } else if (error instanceof OverloadedException) {
      return OVERLOADED;
    } else if (error instanceof DiskFullException) {
      return DISK_FULL;
    } else if (error instanceof UnavailableException) {
      return UNAVAILABLE;
    } else if (error instanceof OutcomeUnknownException) {
      return UNKNOWN;
    }
    return error instanceof StoreFailedException ? FAILED : REFUSED;
  }
}
