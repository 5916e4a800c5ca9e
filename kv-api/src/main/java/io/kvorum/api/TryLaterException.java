// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The call was not carried out, and the same call may succeed a little later. Nothing was written,
 * and nothing will be. Catch this type to treat a missing leader, an overloaded node and a full
 * disk alike.
 *
 * <pre>{@code
 * try {
 *   return "committed at " + kv.put(key, value).timestamp();
 * } catch (UnavailableException e) { // no leader, or no majority
 *   return "again, here or at another replica";
 * } catch (OverloadedException e) { // too much is in flight on this node
 *   return "wait " + e.retryAfter();
 * } catch (DiskFullException e) { // an operator must free space
 *   return "wait longer than " + e.retryAfter();
 * } catch (UpgradeIncompleteException e) { // a new feature, and old replicas in the group
 *   return "upgrade " + e.members();
 * }
 * }</pre>
 */
public abstract sealed class TryLaterException extends KvException
    permits UnavailableException,
        OverloadedException,
        DiskFullException,
        UpgradeIncompleteException {

  private static final long serialVersionUID = 1L;

  TryLaterException(String message) {
    super(message);
  }

  TryLaterException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Returns a hint for how long to wait before trying again. */
  public abstract Duration retryAfter();
}
