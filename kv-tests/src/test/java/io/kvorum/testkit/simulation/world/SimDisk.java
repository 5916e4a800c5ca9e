// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import io.kvorum.testkit.simulation.kernel.DiskFailure;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.util.Random;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The faults of a machine's disk. They outlast its processes. */
public final class SimDisk {

  private static final long AMPLE_BYTES = 1L << 40;

  private final Random random = new Random(Kernel.current().random().nextLong());
  private final int salt = random.nextInt();
  private long stalledUntil;
  private long slowNanos;
  private long freeBytes = AMPLE_BYTES;
  private @Nullable String error;
  private IntPredicate badSites = site -> false;

  /** No fsync of a log ends before this time has passed. */
  public void stall(long nanos) {
    stalledUntil = Kernel.current().nanos() + nanos;
  }

  /** Some fsyncs of logs take up to this much longer. */
  public void slowDown(long nanos) {
    slowNanos = nanos;
  }

  /** Leaves so many bytes free, until the result is run. */
  public Runnable fill(long leftBytes) {
    freeBytes = leftBytes;
    return () -> freeBytes = AMPLE_BYTES;
  }

  /** Fails the writes of all stores and files but the logs, until the result is run. */
  public Runnable fail() {
    error = random.nextBoolean() ? "Input/output error" : "No space left on device";
    return () -> error = null;
  }

  /** Fails half of the writes at a quarter of the call sites, until the result is run. */
  public Runnable failSomeSites() {
    return failSites(site -> ((site ^ salt) * 0x9e3779b9) >>> 30 == 0 && random.nextBoolean());
  }

  /** Fails the writes at these call sites, until the result is run. */
  public Runnable failSites(IntPredicate bad) {
    badSites = bad;
    return () -> badSites = site -> false;
  }

  public long freeBytes() {
    return freeBytes;
  }

  /** A random number that stays with this disk. */
  int salt() {
    return salt;
  }

  long delayNanos() {
    long slow = slowNanos > 0 && random.nextInt(4) == 0 ? random.nextLong(slowNanos) : 0;
    return Math.max(slow, stalledUntil - Kernel.current().nanos());
  }

  /** The error of a write now; null for none. */
  @Nullable DiskFailure errorAt(int site) {
    if (error != null) {
      return new DiskFailure(error);
    }
    return badSites.test(site) ? new DiskFailure("Input/output error") : null;
  }
}
