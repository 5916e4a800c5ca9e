// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.folder;

import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where one run of a command keeps its files.
 *
 * @param path the folder
 * @param temporary whether it is deleted at the end
 */
public record RunFolder(Path path, boolean temporary) {

  /**
   * The folder the user named, created if need be, or a new temporary folder.
   *
   * @param prefix the prefix of a temporary folder's name
   * @throws InvalidInputException if the named path is not a folder, is not empty, or cannot be
   *     made
   */
  public static RunFolder open(@Nullable Path named, String prefix) {
    try {
      if (named == null) {
        return new RunFolder(Files.createTempDirectory(prefix), true);
      }
      Path path = named.toAbsolutePath().normalize();
      if (Files.exists(path) && !Files.isDirectory(path)) {
        throw new InvalidInputException("--dir " + named + " is a file, not a folder");
      }
      DurableFiles.create(path);
      try (Stream<Path> inside = Files.list(path)) {
        if (inside.findAny().isPresent()) {
          throw new InvalidInputException(
              "--dir " + named + " is not empty; name a new folder, or empty this one first");
        }
      }
      if (!Files.isWritable(path)) {
        throw new InvalidInputException("--dir " + named + " cannot be written by this user");
      }
      return new RunFolder(path, false);
    } catch (IOException e) {
      throw new InvalidInputException(
          "--dir " + (named == null ? "(temporary)" : named) + " cannot be used: " + e);
    }
  }

  /**
   * A new temporary folder in a given one, closed to other users.
   *
   * @throws InvalidInputException if it cannot be made
   */
  public static RunFolder temporaryIn(Path parent, String prefix) {
    try {
      return new RunFolder(Files.createTempDirectory(parent, prefix), true);
    } catch (IOException e) {
      throw new InvalidInputException(
          "no temporary folder can be created in " + parent + ": " + DiskError.reason(e));
    }
  }

  /** The failure of a file in the default temporary folder. */
  public static KvException noTemporaryFile(IOException e) {
    return new KvException(
        "a temporary file in "
            + System.getProperty("java.io.tmpdir")
            + " cannot be used: "
            + DiskError.reason(e),
        e);
  }

  /** Bytes of all regular files below, a file with several names (a hard link) counted once. */
  public long bytes() {
    Set<Object> seen = new HashSet<>();
    long[] total = {0};
    walk(
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            Object key = attributes.fileKey() == null ? file : attributes.fileKey();
            if (attributes.isRegularFile() && seen.add(key)) {
              total[0] += attributes.size();
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            return continueIfGone(e);
          }

          @Override
          public FileVisitResult postVisitDirectory(Path dir, @Nullable IOException e)
              throws IOException {
            return continueIfGone(e);
          }
        });
    return total[0];
  }

  /** Deletes a temporary folder with its content; a folder that the user named stays. */
  public void deleteIfTemporary() {
    try {
      if (temporary) {
        DurableFiles.deleteTree(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void walk(SimpleFileVisitor<Path> visitor) {
    try {
      Files.walkFileTree(path, visitor);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Replicas that still run create and delete files while the folder is walked. */
  private static FileVisitResult continueIfGone(@Nullable IOException e) throws IOException {
    if (e != null && !(e instanceof NoSuchFileException)) {
      throw e;
    }
    return FileVisitResult.CONTINUE;
  }
}
