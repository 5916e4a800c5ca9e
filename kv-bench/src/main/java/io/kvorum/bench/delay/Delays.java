// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

/**
 * The time that is added to the machine's own; 0 for none.
 *
 * @param roundTripMillis between two replicas, half of it in each direction
 * @param fsyncMillis to each fsync of a replica
 */
public record Delays(double roundTripMillis, double fsyncMillis) {

  /** The machine as it is. */
  public static final Delays NONE = new Delays(0, 0);

  /** Replicas in the zones of one region, with network disks. */
  public static final Delays STANDARD = new Delays(2, 2);
}
