// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of maps whose prefixes are nested: the outer map shows and clears the entries of the inner
 * map. This class cannot refuse such maps, because it knows only the maps of this process.
 * Thread-safe.
 */
public final class MapPrefixes {

  private static final Logger LOG = LoggerFactory.getLogger(MapPrefixes.class);

  /** A service may make a map for each of its users. Further prefixes are not checked. */
  private static final int MOST = 1_024;

  private final NavigableSet<String> known = new ConcurrentSkipListSet<>();
  private final AtomicInteger count = new AtomicInteger();

  /** Notes the prefix of a map. */
  public void add(String prefix) {
    String other = nestedWith(prefix);
    if (other != null) {
      LOG.warn(
          "the maps \"{}\" and \"{}\" overlap: one key prefix starts with the other, so"
              + " clear() on one map would delete the entries of both. Use prefixes that do not"
              + " overlap",
          other,
          prefix);
    }
  }

  /**
   * An earlier prefix that overlaps a new prefix; null if there is none, or the prefix is not new.
   */
  @Nullable String nestedWith(String prefix) {
    if (count.get() >= MOST || !known.add(prefix)) {
      return null;
    }
    count.incrementAndGet();
    return known.stream()
        .filter(other -> !other.equals(prefix))
        .filter(other -> other.startsWith(prefix) || prefix.startsWith(other))
        .findFirst()
        .orElse(null);
  }
}
