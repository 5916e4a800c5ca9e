// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

/** An iterator of {@link Database#skippingAtMost} has reached its limit. The store is unharmed. */
public final class SkipLimitException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  SkipLimitException() {
    super("an iterator has skipped too many obsolete records", null, false, false);
  }
}
