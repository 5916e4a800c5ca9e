// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import org.jspecify.annotations.Nullable;

/**
 * The superclass of all exceptions of Kvorum, except for {@link InvalidArgumentException}.
 *
 * <pre>{@code
 * try {
 *   return "committed at " + kv.put(key, value).timestamp();
 * } catch (TryLaterException e) { // no leader, too much in flight, or a full disk
 *   return "wait " + e.retryAfter();
 * } catch (ConflictException e) { // others were faster
 *   return "read again";
 * } catch (OutcomeUnknownException e) { // it may be committed: asking settles it
 *   RequestOutcome outcome = kv.outcomeOf(e.requestId().orElseThrow());
 *   if (outcome instanceof RequestOutcome.Committed done) {
 *     return "committed at " + done.commit().timestamp() + ", as it turns out";
 *   }
 *   return outcome instanceof RequestOutcome.Forgotten ? "it is too late to know" : "again";
 * } catch (InvalidArgumentException | StoreFailedException e) { // a limit; a broken replica
 *   return "never: " + e.getMessage();
 * }
 * }</pre>
 */
public class KvException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private @Nullable String newMessage;

  public KvException(String message) {
    super(message);
  }

  public KvException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Replaces the message, such as by the one that the exception had on another node.
   *
   * @hidden
   */
  public final KvException withMessage(String message) {
    newMessage = message;
    return this;
  }

  @Override
  public @Nullable String getMessage() {
    return newMessage == null ? super.getMessage() : newMessage;
  }
}
