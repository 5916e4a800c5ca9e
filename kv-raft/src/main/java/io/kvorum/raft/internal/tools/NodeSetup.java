// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.raft.internal.cluster.PlacementControl;
import io.kvorum.raft.internal.group.health.TransactionObserver;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.ratis.RatisLogLevels;
import java.time.Duration;

/** The defaults, checks and hooks with which a framework sets up a node. */
public final class NodeSetup {

  public static final int MAX_VALUE_BYTES = NodeSettings.MAX_VALUE_BYTES;
  public static final Duration DEFAULT_ELECTION_MIN = NodeSettings.DEFAULT_ELECTION_MIN;
  public static final Duration DEFAULT_ELECTION_MAX = NodeSettings.DEFAULT_ELECTION_MAX;
  public static final int DEFAULT_WRITES_IN_FLIGHT = NodeSettings.DEFAULT_WRITES_IN_FLIGHT;
  public static final long DEFAULT_BYTES_IN_FLIGHT = NodeSettings.DEFAULT_BYTES_IN_FLIGHT;

  /** The framework's logging system. */
  public interface Logging extends RatisLogLevels.Backend {}

  /** The framework's tracer of transactions. */
  public interface Tracer extends TransactionObserver {}

  private NodeSetup() {}

  /** Sets the recommended levels of Ratis's loggers. */
  public static void recommendLevels(Logging logging) {
    RatisLogLevels.recommend(logging);
  }

  /** Returns the zone if it passes {@link PlacementControl#checkZone}. */
  public static String checkZone(String zone) {
    PlacementControl.checkZone(zone);
    return zone;
  }
}
