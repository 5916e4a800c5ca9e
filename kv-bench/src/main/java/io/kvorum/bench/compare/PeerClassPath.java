// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.jmh.EarlierRelease;
import io.kvorum.testkit.process.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the class path and the programs that a system needs on this machine. */
final class PeerClassPath {

  /** The source tree, set by the kv script. */
  static final String ROOT_PROPERTY = "kv.root";

  private PeerClassPath() {}

  /**
   * The class path of a system's process.
   *
   * @throws LoadFailedException if the system cannot run here, with the reason
   */
  static String of(PeerSystem system, EarlierRelease earlier) {
    if (system.isEarlier()) {
      return earlier
          .classPath()
          .orElseThrow(() ->
              new LoadFailedException(
                  "the earlier release was not specified; name its jars with --earlier", null));
    }
    String program = system.program();
    if (program != null && Programs.find(program).isEmpty()) {
      throw new LoadFailedException("there is no program " + program + " on the PATH", null);
    }
    String own = System.getProperty("java.class.path");
    if (system.module() == null) {
      return own;
    }
    String root = System.getProperty(ROOT_PROPERTY);
    if (root == null) {
      throw new LoadFailedException(
          "the system to benchmark is not built; run the benchmark with the kv script,"
              + " which builds it",
          null);
    }
    Path target = Path.of(root, "kv-bench", "peers", system.module(), "target");
    try {
      // The driver's classes are ours, and come without anything that we depend on.
      return target.resolve("classes")
          + File.pathSeparator
          + Files.readString(target.resolve("kv").resolve("dependencies")).strip();
    } catch (IOException e) {
      throw new LoadFailedException(
          "could not build the system to benchmark; see "
              + Path.of(root, "kv-bench", "target", "kv", "build.log"),
          e);
    }
  }
}
