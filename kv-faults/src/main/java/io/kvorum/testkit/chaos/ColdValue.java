// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** A large value that is written once, before all faults, and must outlive every disk and host. */
final class ColdValue {

  static final String KEY = "cold";
  private static final int BYTES = 5 << 20; // large enough to bypass the log

  /** The arguments of PUT-LARGE and CHECK-LARGE. */
  static final String WORDS = KEY + " 1 " + BYTES;

  private final SortedSet<Path> parts = new TreeSet<>();

  /** Records the blob files of a data directory that holds no other large value. */
  void noteParts(Path directory) {
    Directories.files(directory.resolve("parts"), "[0-9a-f]{64}")
        .forEach(part -> parts.add(directory.relativize(part)));
  }

  /** The paths of the value's blob files in a data directory. */
  List<Path> parts(Path directory) {
    return parts.stream().map(directory::resolve).toList();
  }

  /** Checks the response to CHECK-LARGE. */
  static void check(String where, String answer) {
    if (!answer.equals("same")) {
      throw new AssertionError(
          "the large value " + KEY + " was not read back correctly in " + where + ": " + answer);
    }
  }
}
