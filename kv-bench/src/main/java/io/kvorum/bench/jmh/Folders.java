// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Copies the folders that a benchmark has made. */
public final class Folders {

  private Folders() {}

  /** Copies a folder with its content to a path that does not exist. */
  public static void copy(Path folder, Path target) throws IOException {
    List<Path> inside;
    try (Stream<Path> walk = Files.walk(folder)) {
      inside = walk.toList(); // a folder comes before its content
    }
    for (Path path : inside) {
      Files.copy(path, target.resolve(folder.relativize(path).toString()));
    }
  }
}
