// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.model;

import io.kvorum.testkit.powerloss.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One run of TLC, in a JVM of its own.
 *
 * @param found what it says, in the words of the configurations: {@code holds: 123 states} or
 *     {@code violates Invariant}
 */
record ModelCheck(String found, boolean deeper, String output) {

  /** The largest model takes over a minute beside other tests, and a slow machine much longer. */
  private static final Duration LIMIT = Duration.ofMinutes(15);

  static final boolean DEEPER = Integer.getInteger("kvorum.effort", 1) > 1;

  /** The exit statuses of TLC that are verdicts. */
  private static final int HOLDS = 0;

  private static final int VIOLATED = 12;

  /** Something never happens that must happen in the end. */
  private static final int NEVER_HAPPENS = 13;

  private static final Pattern STATES =
      Pattern.compile("(?m)^[0-9]+ states generated, ([0-9]+) distinct states found, 0 states");
  private static final Pattern INVARIANT = Pattern.compile("Invariant (\\w+) is violated");
  private static final Pattern PROPERTY = Pattern.compile("(?m)^PROPERTIES (\\w+)$");

  /** By how the names of their configurations begin; the others are of Durability. */
  private static final Map<String, String> MODULES =
      Map.of(
          "admission",
          "Admission.tla",
          "formation",
          "Formation.tla",
          "install",
          "Install.tla",
          "members",
          "Members.tla",
          "newcomers",
          "Newcomers.tla",
          "groups",
          "Groups.tla",
          "closed",
          "Closed.tla",
          "leases",
          "ReadLeases.tla",
          "moves",
          "Moves.tla");

  /**
   * Checks a configuration of the module beside it. With more effort than usual one of Durability
   * that holds is checked with one more entry.
   */
  static ModelCheck run(Path configuration, Path folder) throws IOException, InterruptedException {
    String name = configuration.getFileName().toString();
    Path work = Files.createTempDirectory(folder, name);
    String source = MODULES.getOrDefault(name.replaceFirst("_.*", ""), "Durability.tla");
    Path module = Files.copy(configuration.resolveSibling(source), work.resolve(source));
    if (source.equals("Newcomers.tla")) { // it extends the other one
      var _ = Files.copy(configuration.resolveSibling("Members.tla"), work.resolve("Members.tla"));
    }
    String text = Files.readString(configuration);
    boolean deeper = DEEPER && canGrow(text);
    Path used = work.resolve(name);
    Files.writeString(used, deeper ? text.replace("MaxIndex = 3", "MaxIndex = 4") : text);
    List<String> arguments =
        List.of(
            "-workers",
            "1",
            "-deadlock", // the bounds end every behaviour
            "-metadir",
            work.resolve("states").toString(),
            "-config",
            used.toString(),
            module.toString());
    try (ChildJvm child = ChildJvm.start(tlc2.TLC.class, arguments)) {
      int status = child.await(deeper ? LIMIT.multipliedBy(10) : LIMIT);
      String output = child.output();
      return new ModelCheck(verdict(status, output, text), deeper, output);
    }
  }

  static boolean canGrow(String configuration) {
    return configuration.contains("MaxIndex = 3");
  }

  /** What must have been found; the number of states is that of the usual bounds. */
  String expected(String firstLine) {
    return deeper ? firstLine.replaceFirst(":.*", "") : firstLine;
  }

  private static String verdict(int status, String output, String configuration) {
    Matcher states = STATES.matcher(output);
    Matcher invariant = INVARIANT.matcher(output);
    Matcher property = PROPERTY.matcher(configuration);
    if (status == HOLDS && states.find()) {
      return "holds: " + states.group(1) + " states";
    }
    if (status == VIOLATED && invariant.find()) {
      return "violates " + invariant.group(1);
    }
    if (status == NEVER_HAPPENS && property.find()) {
      return "violates " + property.group(1);
    }
    return "status " + status;
  }
}
