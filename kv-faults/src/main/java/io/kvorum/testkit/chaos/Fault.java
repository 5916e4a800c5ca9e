// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

/**
 * A fault that is injected into a group of replicas: an accident, or a procedure of the manual.
 *
 * <p>Example: {@link Chaos}.
 */
public enum Fault {
  KILL("killed"),
  KILL_ALL("all killed at once"),
  PAUSE("paused"),
  RESTART("restarted"),
  ISOLATE("cut off from the others"),
  MUTE("heard by nobody"),
  DEAF("hears nobody"),
  SLOW("slow network"),
  FULL_DISK("disk full"),
  LOSE_DIRECTORY("directory lost while others lag behind"),
  OLD_DIRECTORY("older directory put back while others lag behind"),
  ADD("member added"),
  REMOVE("member removed"),
  REPLACE("dead member replaced"),
  MOVE("restarted at another address"),
  HANGING_DISK("fsync hangs"),
  SLOW_DISK("fsync is slow"),
  SILENCE("connections stay silent"),
  FLIP_BIT("bit flipped on disk"),
  TRANSFER("leadership transferred"),
  ROLLING_RESTART("all restarted in turn"),
  NEW_DISKS("all disks exchanged in turn"),
  NEW_HOSTS("all hosts exchanged in turn"),
  NEW_AUTHORITY("certificate authority changed"),
  ENABLE_TLS("changed from plain text to TLS"),
  MOVE_KEYS("keys moved to another group"),
  RESTORE("all lost and restored from the backups"),
  RECOVER("majority lost and recovered"),
  NEW_POD("terminated, and started at a new IP address"),
  NEW_VOLUME("killed, and started on an empty volume at a new IP address"),
  SCALE("scaled up and down");

  private final String words;

  Fault(String words) {
    this.words = words;
  }

  /** Whether the members change. */
  boolean changesMembers() {
    return this == ADD || this == REMOVE || this == REPLACE;
  }

  /**
   * Whether this fault can be distinguished from the loss of a majority only if the group is
   * complete.
   */
  boolean needsWholeGroup() {
    return switch (this) {
      case KILL, KILL_ALL, PAUSE, RESTART, ISOLATE, MUTE, DEAF, SLOW, FULL_DISK, MOVE, NEW_POD ->
          false;
      default -> true;
    };
  }

  /** Whether a new cluster replaces the old cluster, whose clients must stop first. */
  boolean endsCluster() {
    return this == RESTORE || this == RECOVER;
  }

  /** Whether this fault needs hosts that can delay fsync. */
  boolean delaysFsync() {
    return this == HANGING_DISK || this == SLOW_DISK;
  }

  @Override
  public String toString() {
    return words;
  }
}
