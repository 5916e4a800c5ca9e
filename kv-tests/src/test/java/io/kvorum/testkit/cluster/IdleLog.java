// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;

/** Waits until a log stops growing. An election or the last upkeep may still add an entry. */
final class IdleLog {

  private IdleLog() {}

  static void await(KvNode node, Duration idle) {
    AtomicLong last = new AtomicLong(-1);
    Awaitility.await("the log rests")
        .during(idle)
        .atMost(idle.plusSeconds(60))
        .until(() -> node.logBacklog().lastIndex(), index -> last.getAndSet(index) == index);
  }
}
