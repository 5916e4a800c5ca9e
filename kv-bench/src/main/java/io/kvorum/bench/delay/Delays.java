// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

/**
 * The time that is added to the machine's own; 0 for none.
 *
 * @param roundTripMillis between two replicas, half of it in each direction
 * @param fsyncMillis to each fsync of a replica
 * @param readMillis to each read of a data file, unless the kernel would have read it ahead
 * @param withoutPageCache whether such a read goes to the disk
 */
public record Delays(
    double roundTripMillis, double fsyncMillis, double readMillis, boolean withoutPageCache) {

  /** The machine as it is. */
  public static final Delays NONE = new Delays(0, 0);

  /** Replicas in the zones of one region, with network disks. */
  public static final Delays STANDARD = new Delays(2, 2);

  /** Leaves reads as they are. */
  public Delays(double roundTripMillis, double fsyncMillis) {
    this(roundTripMillis, fsyncMillis, 0, false);
  }

  /** Whether reads of data files are slower than usual. */
  public boolean slowsReads() {
    return readMillis > 0 || withoutPageCache;
  }
}
