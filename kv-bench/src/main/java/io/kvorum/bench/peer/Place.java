// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import java.util.List;

/**
 * Which replica of its system a process is. All ports are of loopback, and were free a moment ago.
 *
 * @param self the number of this replica, from 0: its place in the lists
 * @param ports where the replicas listen for each other
 * @param clientPorts a second port for each, for a system whose clients need one
 * @param memoryBytes what a system may use that has such a setting; 0: its default
 * @param keys how many are loaded
 * @param electionFactor by which the election timeouts of raw Ratis are longer; 1 in a measurement
 */
public record Place(
    int self,
    List<Integer> ports,
    List<Integer> clientPorts,
    long memoryBytes,
    int keys,
    int electionFactor) {

  /** Where this replica listens. */
  public int port() {
    return ports.get(self);
  }
}
