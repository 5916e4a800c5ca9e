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

/** The outcome of a call, named after the corresponding exception. */
public enum CallOutcome {
  /** The call returned. */
  SUCCESS,
  /** The call conflicted with another write or transaction. */
  CONFLICT,
  /** The call was refused because too many requests were in flight. */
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

  /** Returns the outcome that corresponds to an exception. Pass null if the call threw none. */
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
