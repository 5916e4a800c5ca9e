// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.MvccCursor;

/**
 * A {@link io.kvorum.api.MvccCursor} that may fetch its entries from another node, page by page.
 */
public interface FetchingCursor {

  /** Whether a close would drop entries that have crossed the network. */
  boolean hasFetchedMore();

  /** The same for any cursor. */
  static boolean hasFetchedMore(MvccCursor cursor) {
    return cursor instanceof FetchingCursor fetching && fetching.hasFetchedMore();
  }
}
