// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import io.kvorum.testkit.simulation.kernel.SimProcess;

/**
 * One life of a process on a machine, as the network sees it.
 *
 * <p>The kernel kills no thread. A crash only marks the endpoint as gone: from then on no message
 * leaves or reaches it, while its process runs on until it is closed.
 */
public final class Endpoint {

  final String machine;
  final SimProcess process;
  boolean isGone;

  public Endpoint(String machine, SimProcess process) {
    this.machine = machine;
    this.process = process;
  }

  public SimProcess process() {
    return process;
  }
}
