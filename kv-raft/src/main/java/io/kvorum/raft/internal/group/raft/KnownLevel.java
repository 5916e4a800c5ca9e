// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.KvException;
import io.kvorum.fsm.interpret.FeatureLevel;
import java.util.Optional;

/** The feature level of a group, as far as this process knows it. Any thread; never blocks. */
public interface KnownLevel {

  /**
   * Why a request of this level must wait; empty if it need not. Each request waits for {@link
   * FeatureLevel#FLOOR} too, because its effect may depend on that level.
   */
  Optional<KvException> obstacleTo(int level);
}
