// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import org.apache.ratis.thirdparty.com.google.common.collect.HashMultiset;
import org.apache.ratis.thirdparty.com.google.common.collect.Multiset;

/**
 * Counts the keys of the requests in a {@link Tail}, by their hashes. Most requests share no key
 * with another, and so need no pass over the tail. An answer of false is certain. Not thread-safe.
 */
final class KeyCounts {

  private final Multiset<Integer> changed = HashMultiset.create();
  private final Multiset<Integer> read = HashMultiset.create();
  private int scans;

  void add(PendingRequest request) {
    for (int hash : request.changedHashes) {
      changed.add(hash);
    }
    for (int hash : request.readHashes) {
      read.add(hash);
    }
    scans += request.transaction.readRanges().size();
  }

  void remove(PendingRequest request) {
    for (int hash : request.changedHashes) {
      changed.remove(hash);
    }
    for (int hash : request.readHashes) {
      read.remove(hash);
    }
    scans -= request.transaction.readRanges().size();
  }

  /** Whether another request may change what this one has read or written. */
  boolean mayLose(PendingRequest request, boolean isCounted) {
    return !request.transaction.readRanges().isEmpty()
        || hasMore(changed, request.changedHashes, isCounted ? 1 : 0)
        || hasMore(changed, request.readHashes, 0);
  }

  /** Whether this request may change what another has read or written. */
  boolean mayDefeat(PendingRequest request, boolean isCounted) {
    return scans > 0
        || hasMore(changed, request.changedHashes, isCounted ? 1 : 0)
        || hasMore(read, request.changedHashes, 0);
  }

  private static boolean hasMore(Multiset<Integer> counts, int[] hashes, int own) {
    for (int hash : hashes) {
      if (counts.count(hash) > own) {
        return true;
      }
    }
    return false;
  }
}
