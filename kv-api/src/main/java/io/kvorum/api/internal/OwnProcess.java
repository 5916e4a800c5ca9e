// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the name of this process, once. */
public final class OwnProcess {

  private static final Path LINUX_HOST = Path.of("/proc/sys/kernel/hostname");
  private static final String NAME =
      new ProcessName(host().strip().replaceAll("[^!-~]", "?"), ProcessHandle.current().pid())
          .toString();

  private OwnProcess() {}

  /** In the stored form of a {@link ProcessName}. */
  public static String processName() {
    return NAME;
  }

  /* The JDK resolves the name, which may take seconds, and fails in many containers. */
  private static String host() {
    try {
      return Files.isReadable(LINUX_HOST)
          ? Files.readString(LINUX_HOST)
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException unresolved) {
      return "unknown";
    }
  }
}
