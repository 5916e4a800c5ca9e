// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReadOptions;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.List;

/** The reads of a remote group that serve {@link io.kvorum.api.internal.ListingReads}. */
public interface RemoteLookups {

  /** The member guesses the target. The group must hold all keys with the prefix. */
  List<KeyValue> getAllWithTarget(
      List<byte[]> keys, byte[] targetPrefix, ReadOptions options, Deadline deadline);

  /** Reads as many of the keys as one round trip allows, and at least the first. */
  ReadAhead.Page firstPage(List<byte[]> keys, ReadOptions.At at, Deadline deadline);
}
