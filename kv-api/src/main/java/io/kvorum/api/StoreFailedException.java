// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import org.jspecify.annotations.Nullable;

/**
 * The disk or the data failed, and the store or node has stopped. The first failure is the cause of
 * every later failure. Acknowledged writes are kept; the outcome of writes under way is unknown.
 *
 * <p>A client throws this exception when its cluster was restored, recovered or bootstrapped again.
 *
 * <p>Example: {@link KvException}.
 */
public class StoreFailedException extends KvException {

  private static final long serialVersionUID = 1L;

  public StoreFailedException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
