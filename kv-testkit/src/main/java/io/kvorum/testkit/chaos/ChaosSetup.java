// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.testkit.powerloss.SlowDiskHosts;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * The cluster that is harmed: how it came to be, and what it uses. Immutable.
 *
 * <pre>{@code
 * ChaosSetup drawn = ChaosSetup.drawn(seed); // for Chaos.run
 * ChaosSetup setup = drawn.withOrigin(ChaosSetup.Origin.RESTORED).withTls(false);
 * }</pre>
 */
public final class ChaosSetup {

  /** How a cluster came to be. */
  public enum Origin {
    /** All replicas were started at once, with the same list of members. */
    LISTED,
    /** One replica began, and the others joined it. */
    GROWN,
    /** One replica was restored from a backup, and the others joined it. */
    RESTORED,
    /** One replica was left of a cluster and was recovered, and the others joined it. */
    RECOVERED
  }

  /** One listed group in plain text, without backups. */
  static final ChaosSetup PLAIN = new ChaosSetup(Origin.LISTED, false, false, false, false);

  private final Origin origin;
  private final boolean seedList;
  private final boolean tls;
  private final boolean sharded;
  private final boolean backups;

  private ChaosSetup(
      Origin origin, boolean seedList, boolean tls, boolean sharded, boolean backups) {
    this.origin = origin;
    this.seedList = seedList;
    this.tls = tls;
    this.sharded = sharded;
    this.backups = backups;
  }

  /** The setup that follows from a seed. It has no TLS on a machine without {@code openssl}. */
  public static ChaosSetup drawn(long seed) {
    SplittableRandom random = new SplittableRandom(seed); // Random begins alike for close seeds
    return new ChaosSetup(
        Origin.values()[random.nextInt(Origin.values().length)],
        random.nextBoolean(),
        random.nextBoolean() && Certificates.canBeMade(),
        random.nextBoolean(),
        true);
  }

  /** The same with another origin. */
  public ChaosSetup withOrigin(Origin other) {
    return new ChaosSetup(other, seedList, tls, sharded, backups);
  }

  /**
   * Whether a cluster that grows from one replica is started with {@code seeds}. If not, its first
   * replica is started alone, and the others with {@code join}.
   */
  public ChaosSetup withSeedList(boolean used) {
    return new ChaosSetup(origin, used, tls, sharded, backups);
  }

  /**
   * Whether the replicas use TLS.
   *
   * @throws InvalidArgumentException if they should, and this machine has no {@code openssl}
   */
  public ChaosSetup withTls(boolean used) {
    if (used && !Certificates.canBeMade()) {
      throw new InvalidArgumentException("TLS needs openssl on the PATH, to make certificates");
    }
    return new ChaosSetup(origin, seedList, used, sharded, backups);
  }

  /** Whether the clients work on one store over several groups. */
  public ChaosSetup withSharded(boolean used) {
    return new ChaosSetup(origin, seedList, tls, used, backups);
  }

  Origin origin() {
    return origin;
  }

  boolean hasSeedList() {
    return seedList;
  }

  boolean hasTls() {
    return tls;
  }

  boolean isSharded() {
    return sharded;
  }

  boolean keepsBackups() {
    return backups;
  }

  /** Why a fault cannot be made in such a cluster on this machine; empty if it can. */
  Optional<String> obstacle(Fault fault) {
    return switch (fault) {
      case HANGING_DISK, SLOW_DISK -> SlowDiskHosts.unavailable();
      case NEW_AUTHORITY, ENABLE_TLS -> needs(tls, "TLS");
      case MOVE_KEYS -> needs(sharded, "several groups");
      case RECOVER -> needs(!sharded, "one group");
      case RESTORE -> needs(backups, "backups");
      default -> Optional.empty();
    };
  }

  private static Optional<String> needs(boolean isThere, String what) {
    return isThere ? Optional.empty() : Optional.of("it needs " + what);
  }

  @Override
  public String toString() {
    return origin.name().toLowerCase(Locale.ROOT)
        + (seedList ? ", seed list" : ", no seed list")
        + (tls ? ", TLS" : ", plain text")
        + (sharded ? ", several groups" : ", one group");
  }
}
