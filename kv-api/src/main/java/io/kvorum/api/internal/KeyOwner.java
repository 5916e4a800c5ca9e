// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.util.Map;

/**
 * A map, table, queue or counter, as the register of {@link Owners} sees it.
 *
 * @param name the prefix of its keys; for a counter or sequence, its only key
 * @param places for each component of a map's record codecs, its index in its record
 */
public record KeyOwner(Kind kind, String name, Map<String, Integer> places) {

  /** The register stores these names. Of two kinds with the same keys, it keeps the later one. */
  public enum Kind {
    COUNTER,
    SEQUENCE,
    /** A map with the values of counters. The counters and sequences within it are its entries. */
    NUMBERS,
    MAP,
    /** A map that shares its keys on purpose. */
    OVERLAPPING,
    TABLE,
    QUEUE,
    /** Kvorum's locks, and the data of its Spring Boot starter. */
    KVORUM
  }

  public KeyOwner(Kind kind, String name) {
    this(kind, name, Map.of());
  }
}
