// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import java.util.List;

/**
 * The place of a process among the replicas of its system. All ports were free when they were
 * chosen.
 *
 * @param self the number of this replica, from 0: its place in the lists
 * @param hosts the IP address of each replica, then that of a client if the system has one
 * @param ports where the replicas listen for each other
 * @param clientPorts a second port for each, on its host's loopback, for a system whose clients
 *     need one
 * @param memoryBytes the memory limit, for a system that has such a setting; 0: its default
 * @param keys how many keys are loaded
 */
public record Place(
    int self,
    List<String> hosts,
    List<Integer> ports,
    List<Integer> clientPorts,
    long memoryBytes,
    int keys) {

  /** The host and port of that replica, with a colon between them. */
  public String address(int replica) {
    return hosts.get(replica) + ":" + ports.get(replica);
  }

  /** The IP address of this replica. */
  public String host() {
    return hosts.get(self);
  }

  /** Where this replica listens. */
  public int port() {
    return ports.get(self);
  }
}
