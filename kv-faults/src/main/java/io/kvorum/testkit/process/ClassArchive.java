// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Class data sharing for child JVMs. A replica's start is mostly the loading of classes, and tests
 * start hundreds. The folder of an archive holds {@code classes.jsa}, and in {@code jars} the class
 * path from which it was dumped.
 */
final class ClassArchive {

  /** The environment variable that names the folder. */
  static final String FOLDER_ENV = "KVORUM_CLASS_ARCHIVE";

  private ClassArchive() {}

  /**
   * The options that give a JVM its class path. The options add the archive if all its jars are on
   * that path and have not changed. The JVM demands these jars at the beginning.
   */
  static List<String> options(@Nullable String folder, String classPath) {
    List<String> plain = List.of("-cp", classPath);
    if (folder == null || folder.isEmpty()) {
      return plain;
    }
    File archive = new File(folder, "classes.jsa");
    List<String> jars = entries(read(Path.of(folder, "jars")));
    if (!entries(classPath).containsAll(jars)
        || jars.stream().anyMatch(jar -> new File(jar).lastModified() > archive.lastModified())) {
      return plain;
    }
    Set<String> ordered = new LinkedHashSet<>(jars);
    ordered.addAll(entries(classPath));
    return List.of(
        "-XX:SharedArchiveFile=" + archive,
        "-Xlog:disable", // a warning about the archive would go to stdout, among the answers
        "-cp",
        String.join(File.pathSeparator, ordered));
  }

  private static List<String> entries(String classPath) {
    return List.of(classPath.split(File.pathSeparator, -1));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot read the JVM class archive; check the environment variable " + FOLDER_ENV, e);
    }
  }
}
