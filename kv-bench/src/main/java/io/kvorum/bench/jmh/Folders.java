// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.jmh;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Copies and removals of the folders a benchmark made. */
public final class Folders {

  private Folders() {}

  /** Deletes a folder with its content, if it exists. */
  public static void delete(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return;
    }
    List<Path> inside;
    try (Stream<Path> walk = Files.walk(folder)) {
      inside = walk.sorted(Comparator.reverseOrder()).toList(); // a folder's content comes first
    }
    for (Path path : inside) {
      Files.deleteIfExists(path);
    }
  }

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
