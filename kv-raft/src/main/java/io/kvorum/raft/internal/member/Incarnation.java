// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

/**
 * One start of a replica on its data directory.
 *
 * @param made when the directory was made, in milliseconds since 1970; with the replica's name the
 *     identity of the directory
 * @param number counts the starts on this directory, from 1
 * @param mark drawn at random, so that two copies of a directory differ from their next start on
 */
public record Incarnation(long made, long number, long mark) {

  /** Whether this start came after the state of the directory that the other one began with. */
  boolean outdates(Incarnation claimed) {
    if (made != claimed.made) {
      return made > claimed.made;
    }
    return number > claimed.number || (number == claimed.number && mark != claimed.mark);
  }

  /** {@code made/number/mark}, the mark as hexadecimal digits. */
  @Override
  public String toString() {
    return made + "/" + number + "/" + Long.toHexString(mark);
  }

  /**
   * Reads what {@link #toString} wrote.
   *
   * @throws IllegalArgumentException if it is nothing of the kind
   */
  public static Incarnation parse(String text) {
    String[] parts = text.split("/", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException("no start of a replica: " + text);
    }
    return new Incarnation(
        Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseUnsignedLong(parts[2], 16));
  }
}
