// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import java.util.List;
import java.util.stream.Stream;

/**
 * One start of a replica on its data directory.
 *
 * @param made when the directory was made, in milliseconds since 1970; with the replica's name the
 *     identity of the directory
 * @param number counts the starts on this directory, from 1
 * @param mark drawn at random, so that two copies of a directory differ from their next start on
 */
public record Incarnation(long made, long number, long mark) {

  /**
   * Whether the directory of the claimed start lacks this start, and so is an older copy.
   *
   * @param earlier starts that this directory has had before; a copy that is started again and
   *     again would otherwise overtake the original
   */
  boolean outdates(Incarnation claimed, List<Incarnation> earlier) {
    if (made != claimed.made) {
      return made > claimed.made;
    }
    return number > claimed.number
        || Stream.concat(Stream.of(claimed), earlier.stream())
            .anyMatch(start -> start.made == made && start.number == number && start.mark != mark);
  }

  /** {@code made/number/mark}, the mark as hexadecimal digits. */
  @Override
  public String toString() {
    return made + "/" + number + "/" + Long.toHexString(mark);
  }

  /**
   * Reads the format of {@link #toString}.
   *
   * @throws IllegalArgumentException if the text has another format
   */
  public static Incarnation parse(String text) {
    String[] parts = text.split("/", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException("cannot parse the startup id of a replica: " + text);
    }
    return new Incarnation(
        Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseUnsignedLong(parts[2], 16));
  }
}
