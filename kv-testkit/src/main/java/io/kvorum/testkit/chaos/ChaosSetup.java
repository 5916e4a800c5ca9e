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
 * The cluster under test: how it was formed, and which features it uses. Immutable.
 *
 * <pre>{@code
 * ChaosSetup drawn = ChaosSetup.drawn(seed); // for Chaos.run
 * ChaosSetup setup = drawn.withOrigin(ChaosSetup.Origin.RESTORED).withTls(false);
 * }</pre>
 */
public final class ChaosSetup {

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
  record Placed(int mostNodes, int groups, List<String> settings) {}

  /** One listed group in plain text, without backups. */
  static final ChaosSetup PLAIN =
      new ChaosSetup(Origin.LISTED, false, false, false, false, null, false);

  private final Origin origin;
  private final boolean seedList;
  private final boolean tls;
  private final boolean sharded;
  private final boolean backups;
  private final @Nullable Placed placed;
  private final boolean localReads;

  private ChaosSetup(
      Origin origin,
      boolean seedList,
      boolean tls,
      boolean sharded,
      boolean backups,
      @Nullable Placed placed,
      boolean localReads) {
    this.localReads = localReads;
    this.origin = origin;
    this.seedList = seedList;
    this.tls = tls;
    this.sharded = sharded;
    this.backups = backups;
    this.placed = placed;
  }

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
    return new ChaosSetup(other, seedList, tls, sharded, backups, placed, localReads);
  }

  /**
   * Returns a copy that sets whether a cluster that grows from one replica is started with {@code
   * seeds}. If not, its first replica is started alone, and the others with {@code join}.
   */
  public ChaosSetup withSeedList(boolean used) {
    return new ChaosSetup(origin, used, tls, sharded, backups, placed, localReads);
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
    return new ChaosSetup(origin, seedList, used, sharded, backups, placed, localReads);
  }

  /** Returns a copy that sets whether the clients work on a sharded store. */
  public ChaosSetup withSharded(boolean used) {
    return new ChaosSetup(origin, seedList, tls, used, backups, placed, localReads);
  }

  /**
   * Returns a copy that sets whether the cluster places its replicas itself; a setup that is drawn
   * from a seed never does. All nodes then have the same settings. Without a seed list, their seeds
   * are one name with an address for each node.
   */
  public ChaosSetup withPlacement(boolean used) {
    return new ChaosSetup(
        origin,
        seedList,
        tls,
        sharded,
        backups,
        used ? new Placed(6, 2, List.of()) : null,
        localReads);
  }

  /** With placement, in another size. */
  ChaosSetup withPlacement(Placed size) {
    return new ChaosSetup(origin, seedList, tls, sharded, backups, size, localReads);
  }

  /** Whether one node keeps backups, which are restored at the end. */
  ChaosSetup withBackups(boolean kept) {
    return new ChaosSetup(origin, seedList, tls, sharded, kept, placed, localReads);
  }

  ChaosSetup withLocalReads() {
    return new ChaosSetup(origin, seedList, tls, sharded, backups, placed, true);
  }

  /** The settings that all replicas have. */
  List<String> settings() {
    return Stream.concat(
            Chaos.SETTINGS.stream(), localReads ? Stream.of("local-reads=true") : Stream.empty())
        .toList();
  }

  boolean hasLocalReads() {
    return localReads;
  }

  boolean isPlaced() {
    return placed != null;
  }

  /** Whether a node may lack a replica of a group. */
  boolean isSpread() {
    return sharded && isPlaced();
  }

  Placed placed() {
    return Objects.requireNonNull(placed);
  }

  int groups() {
    return placed == null ? 2 : placed.groups();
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

  /** Why a fault cannot be injected in such a cluster on this machine; empty if it can. */
  Optional<String> obstacle(Fault fault) {
    return switch (fault) {
      case HANGING_DISK, SLOW_DISK -> SlowDiskHosts.unavailable();
      case NEW_AUTHORITY, ENABLE_TLS -> needs(tls, "TLS");
      case MOVE_KEYS -> needs(sharded, "several groups");
      case RECOVER -> needs(!sharded, "one group");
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
        + (seedList ? ", seed list" : ", no seed list")
        + (tls ? ", TLS" : ", plain text")
        + (sharded ? ", several groups" : ", one group")
        + (isPlaced() ? ", placement" : "");
  }
}
