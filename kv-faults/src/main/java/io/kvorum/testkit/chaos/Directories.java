// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.store.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;

/** The data directories of replicas, seen from outside. */
final class Directories {

  private Directories() {}

  /** Deletes a directory and its content, if it exists. */
  static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Copies a directory with its content to a path that does not exist. */
  static void copy(Path from, Path to) {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The files below a directory whose names match, sorted. A replica may be writing there. */
  static List<Path> files(Path directory, String regex) {
    List<Path> found = new ArrayList<>();
    File[] entries = directory.toFile().listFiles(); // null: the directory is gone
    for (File entry : entries == null ? new File[0] : entries) {
      if (entry.isDirectory()) {
        found.addAll(files(entry.toPath(), regex));
      } else if (entry.getName().matches(regex)) {
        found.add(entry.toPath());
      }
    }
    found.sort(Comparator.naturalOrder());
    return found;
  }

  /** Whether a replica remembers all its promises, so that it counts for a majority. */
  static boolean isAdmitted(Path directory) {
    Properties identity = identity(directory);
    return !identity.isEmpty() // versions before 0.2 lack the property
        && Boolean.parseBoolean(identity.getProperty("remembers", "true"));
  }

  /** Whether another replica has seen the newest start of this replica. */
  static boolean hasMet(Path other, String id, Path directory) {
    String start = identity(directory).getProperty("start", "none");
    try {
      String seen = id + " " + start + " ";
      return Files.readAllLines(other.resolve("PEERS")).stream()
          .anyMatch(line -> (line + " ").startsWith(seen));
    } catch (NoSuchFileException e) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Properties identity(Path directory) {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(directory.resolve("IDENTITY"))) {
      properties.load(reader);
    } catch (NoSuchFileException e) {
      return properties; // the replica has not started
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return properties;
  }
}
