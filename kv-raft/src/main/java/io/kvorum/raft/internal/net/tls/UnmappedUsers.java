// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The users that a user namespace does not map. Linux lists them all under one id, usually that of
 * nobody, see user_namespaces(7).
 */
final class UnmappedUsers {

  private static final Path MAP = Path.of("/proc/self/uid_map");
  private static final Path OVERFLOW_ID = Path.of("/proc/sys/kernel/overflowuid");
  private static final String ALL_USERS = "4294967295";

  private UnmappedUsers() {}

  /** Whether this id may stand for any such user. */
  static boolean areListedAs(String id) throws IOException {
    return Files.exists(MAP)
        && !firstLine(MAP).endsWith(" " + ALL_USERS)
        && firstLine(OVERFLOW_ID).equals(id);
  }

  /** Whether a socket is of none of them: their processes never show their files to this one. */
  static boolean lack(String inode) {
    Path socket = Path.of("socket:[" + inode + "]");
    return ProcessHandle.allProcesses().anyMatch(process -> holds(process, socket));
  }

  private static boolean holds(ProcessHandle process, Path socket) {
    try (Stream<Path> files = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
      return files.anyMatch(file -> isLinkTo(file, socket));
    } catch (IOException | UncheckedIOException hiddenOrGone) {
      return false;
    }
  }

  private static boolean isLinkTo(Path file, Path target) {
    try {
      return Files.readSymbolicLink(file).equals(target);
    } catch (IOException hiddenOrClosed) {
      return false;
    }
  }

  /* A setting of the kernel must be read at once, which Files.readString does not do. */
  private static String firstLine(Path file) throws IOException {
    try (Stream<String> lines = Files.lines(file, US_ASCII)) {
      return lines.findFirst().orElse("");
    }
  }
}
