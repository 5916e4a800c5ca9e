// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.KeyRange;
import java.util.List;
import java.util.Set;

/** What the policy needs to know of a run in one group. */
public interface RunKeys {

  /** Without those that it only adds to. Must not be changed. */
  Set<byte[]> writtenKeys();

  /** The ranges that the body has scanned, before limits cut them. */
  List<KeyRange> scans();

  /** Whether it depends on pending writes, so that it counts only if it commits. */
  boolean hasAssumed();
}
