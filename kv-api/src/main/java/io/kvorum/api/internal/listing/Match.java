// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyValue;

/**
 * An entry that a scan has found, at its position in the listing, see {@link KeySelection}.
 *
 * @param count how many entries it stands for, as the first of a group
 */
public record Match(byte[] position, KeyValue entry, long count) {
  public static Match of(KeyValue entry) {
    return new Match(entry.key(), entry, 1);
  }
}
