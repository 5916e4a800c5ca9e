// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a {@link KvListing}.
 *
 * @param items in the order of the listing; unmodifiable
 * @param next the token of the next page; null if this page is the last
 */
public record KvPage<T>(List<T> items, @Nullable String next) {

  /* Not a compact one: in those the compiler loses the annotations. */
  public KvPage(List<T> items, @Nullable String next) {
    Preconditions.notNull(items, "items");
    this.items = items.stream().toList();
    this.next = next;
  }
}
