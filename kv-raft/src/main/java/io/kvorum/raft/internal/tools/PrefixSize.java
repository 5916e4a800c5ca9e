// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.KeyRange;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizeProto;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The live keys with a prefix.
 *
 * @param isKey whether the prefix is one whole key, so that longer keys do not count
 * @param bytes of keys and values, before compression
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record PrefixSize(byte[] prefix, boolean isKey, long keys, long bytes, boolean isEstimate) {

  /**
   * Adds up the answers for several ranges; a prefix takes in the longer ones that begin with it.
   */
  static List<PrefixSize> sum(List<SizeProto> parts) {
    List<PrefixSize> sums = new ArrayList<>();
    for (PrefixSize part :
        parts.stream()
            .map(PrefixSize::of)
            .sorted(
                Comparator.comparing(PrefixSize::prefix, Arrays::compareUnsigned)
                    .thenComparing(PrefixSize::isKey))
            .toList()) {
      int last = sums.size() - 1;
      if (last >= 0 && sums.get(last).covers(part)) {
        sums.set(last, sums.get(last).plus(part));
      } else {
        sums.add(part);
      }
    }
    return sums;
  }

  private static PrefixSize of(SizeProto size) {
    return new PrefixSize(
        size.getPrefix().toByteArray(),
        size.getIsKey(),
        size.getKeys(),
        size.getBytes(),
        size.getIsEstimate());
  }

  private boolean covers(PrefixSize other) {
    return !isKey && KeyRange.prefix(prefix).contains(other.prefix);
  }

  /** This prefix, with the numbers of another added. */
  public PrefixSize plus(PrefixSize other) {
    return new PrefixSize(
        prefix, isKey, keys + other.keys, bytes + other.bytes, isEstimate || other.isEstimate);
  }
}
