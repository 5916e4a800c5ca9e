// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Runs a program of this class path with the classes of an older release in front of ours. */
final class OlderRelease {

  private OlderRelease() {}

  /** The arguments are the folder of the release's jars, the program, and its arguments. */
  public static void main(String[] arguments) throws Exception {
    List<Path> path = new ArrayList<>(jars(Path.of(arguments[0])));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry));
    }
    List<URL> urls = new ArrayList<>();
    for (Path entry : path) {
      urls.add(entry.toUri().toURL());
    }
    ClassLoader older =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    Thread.currentThread().setContextClassLoader(older);
    Method main = older.loadClass(arguments[1]).getMethod("main", String[].class);
    var _ = main.invoke(null, (Object) Arrays.copyOfRange(arguments, 2, arguments.length));
  }

  private static List<Path> jars(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    }
  }
}
