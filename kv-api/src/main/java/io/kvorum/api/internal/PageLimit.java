// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

/** A page ends with the item that reaches either limit. Keys and values count as bytes. */
public record PageLimit(int items, long bytes) {

  /** At most this many items, and about a MiB. */
  public static PageLimit of(int items) {
    return new PageLimit(items, 1 << 20);
  }
}
