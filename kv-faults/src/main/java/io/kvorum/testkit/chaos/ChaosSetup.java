// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.testkit.powerloss.SlowDiskHosts;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster under test: how it was formed, and which features it uses.
 *
 * <pre>{@code
 * ChaosSetup drawn = ChaosSetup.drawn(seed); // for Chaos.run
 * ChaosSetup setup = drawn.withOrigin(ChaosSetup.Origin.RESTORED).withTls(false);
 * }</pre>
 */
public record ChaosSetup(
    Origin origin,
    boolean hasSeedList,
    boolean hasTls,
    boolean isSharded,
    boolean keepsBackups,
    @Nullable Placed placement,
    boolean hasLocalReads) {

  /** How a cluster was formed. */
  public enum Origin {
    /** All replicas were started at once, with the same list of members. */
    LISTED,
    /** One replica began, and the others joined it. */
    GROWN,
    /** One replica was restored from a backup, and the others joined it. */
    RESTORED,
    /** One replica survived from a cluster and was recovered, and the others joined it. */
    RECOVERED
  }

  /**
   * The size of a cluster that places its replicas itself.
   *
   * @param mostNodes the largest size to which the cluster is scaled
   * @param groups the number of groups, if the store has several: 2 to 8
   * @param settings the settings of the nodes, which replace the usual settings
   */
  public record Placed(int mostNodes, int groups, List<String> settings) {}

  /** One listed group in plain text, without backups. */
  static final ChaosSetup PLAIN =
      new ChaosSetup(Origin.LISTED, false, false, false, false, null, false);

  /**
   * Returns the setup that is derived from a seed. It has no TLS on a machine without {@code
   * openssl}. With an even seed the replicas use local reads.
   */
  public static ChaosSetup drawn(long seed) {
    SplittableRandom random = new SplittableRandom(seed); // Random begins alike for close seeds
    return new ChaosSetup(
        Origin.values()[random.nextInt(Origin.values().length)],
        random.nextBoolean(),
        random.nextBoolean() && Certificates.canBeMade(),
        random.nextBoolean(),
        true,
        null,
        seed % 2 == 0);
  }

  /** Returns a copy of this setup with another origin. */
  public ChaosSetup withOrigin(Origin other) {
    return new ChaosSetup(
        other, hasSeedList, hasTls, isSharded, keepsBackups, placement, hasLocalReads);
  }

  /**
   * Returns a copy that sets whether a cluster that grows from one replica is started with {@code
   * seeds}. If not, its first replica is started alone, and the others with {@code join}.
   */
  public ChaosSetup withSeedList(boolean used) {
    return new ChaosSetup(origin, used, hasTls, isSharded, keepsBackups, placement, hasLocalReads);
  }

  /**
   * Returns a copy that sets whether the replicas use TLS.
   *
   * @throws InvalidArgumentException if TLS is requested, and this machine has no {@code openssl}
   */
  public ChaosSetup withTls(boolean used) {
    if (used && !Certificates.canBeMade()) {
      throw new InvalidArgumentException("TLS needs openssl on the PATH, to make certificates");
    }
    return new ChaosSetup(
        origin, hasSeedList, used, isSharded, keepsBackups, placement, hasLocalReads);
  }

  /** Returns a copy that sets whether the clients work on a sharded store. */
  public ChaosSetup withSharded(boolean used) {
    return new ChaosSetup(
        origin, hasSeedList, hasTls, used, keepsBackups, placement, hasLocalReads);
  }

  /**
   * Returns a copy that sets whether the cluster places its replicas itself; a setup that is drawn
   * from a seed never does. All nodes then have the same settings. Without a seed list, their seeds
   * are one name with an address for each node.
   */
  public ChaosSetup withPlacement(boolean used) {
    return new ChaosSetup(
        origin,
        hasSeedList,
        hasTls,
        isSharded,
        keepsBackups,
        used ? new Placed(6, 2, List.of()) : null,
        hasLocalReads);
  }

  /** With placement, in another size. */
  ChaosSetup withPlacement(Placed size) {
    return new ChaosSetup(
        origin, hasSeedList, hasTls, isSharded, keepsBackups, size, hasLocalReads);
  }

  /** Whether one node keeps backups, which are restored at the end. */
  ChaosSetup withBackups(boolean kept) {
    return new ChaosSetup(origin, hasSeedList, hasTls, isSharded, kept, placement, hasLocalReads);
  }

  ChaosSetup withLocalReads() {
    return new ChaosSetup(origin, hasSeedList, hasTls, isSharded, keepsBackups, placement, true);
  }

  /** The settings that all replicas have. */
  List<String> settings() {
    return Stream.concat(
            Chaos.SETTINGS.stream(), hasLocalReads ? Stream.of("local-reads=true") : Stream.empty())
        .toList();
  }

  boolean isPlaced() {
    return placement != null;
  }

  /** Whether a node may lack a replica of a group. */
  boolean isSpread() {
    return isSharded && isPlaced();
  }

  Placed placed() {
    return Objects.requireNonNull(placement);
  }

  int groups() {
    return placement == null ? 2 : placement.groups();
  }

  /** Why a fault cannot be injected in such a cluster on this machine; empty if it can. */
  Optional<String> obstacle(Fault fault) {
    return switch (fault) {
      case HANGING_DISK, SLOW_DISK -> SlowDiskHosts.unavailable();
      case NEW_AUTHORITY, ENABLE_TLS -> needs(hasTls, "TLS");
      case MOVE_KEYS -> needs(isSharded, "several groups");
      case RECOVER -> needs(!isSharded, "one group");
      case RESTORE -> needs(keepsBackups(), "backups");
      case FLIP_BIT -> needs(!isSpread(), "each group on each node");
      case NEW_POD, NEW_VOLUME, SCALE -> needs(isPlaced(), "placement");
      default -> Optional.empty();
    };
  }

  private static Optional<String> needs(boolean isThere, String what) {
    return isThere ? Optional.empty() : Optional.of("it needs " + what);
  }

  @Override
  public String toString() {
    return origin.name().toLowerCase(Locale.ROOT)
        + (hasSeedList ? ", seed list" : ", no seed list")
        + (hasTls ? ", TLS" : ", plain text")
        + (isSharded ? ", several groups" : ", one group")
        + (isPlaced() ? ", placement" : "");
  }
}
