// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import io.kvorum.bench.tpcc.Scale;

/**
 * The start arguments of a process.
 *
 * @param factory name of a class that is a {@link TargetFactory}
 * @param folder empty, on the disk that is measured
 * @param threads that send
 * @param seed of keys and values
 * @param scale of the workloads that have terminals
 * @param randomKeys whether the keys of a whole table are in no order
 */
public record PeerStart(
    String factory,
    String folder,
    Place place,
    int threads,
    long seed,
    Scale scale,
    boolean randomKeys) {

  /** For a process that runs no terminals. */
  public PeerStart(String factory, String folder, Place place, int threads, long seed) {
    this(factory, folder, place, threads, seed, Scale.DEFAULT, false);
  }
}
