// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.db.FailStop;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directory of a store: its lock, its generations, and which generation is in force. The layout
 * and the rule R6 stand in the package's specification.
 *
 * @hidden
 */
public final class StoreDirectory implements AutoCloseable {

  private static final String CURRENT = "CURRENT";
  private static final String CURRENT_TEMPORARY = "CURRENT.tmp";
  private static final String GENERATION_PATTERN = "gen-[0-9]{6,}";

  /**
   * Earlier versions wrote the number in the digits of the locale, and each digit as a question
   * mark into CURRENT, which is ASCII.
   */
  private static final String LOCAL_GENERATION_PATTERN = "gen-[\\p{Nd}&&[^0-9]]{6,}";

  private static final String ANY_GENERATION_PATTERN = "gen-\\p{Nd}{6,}";
  private static final String LOCAL_NAME_IN_CURRENT = "gen-[?]{6,}";

  private final Path directory;
  private final DirectoryLock lock;

  private StoreDirectory(Path directory, DirectoryLock lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /**
   * Locks the directory, making it if it is missing.
   *
   * @throws io.kvorum.api.StoreLockedException if it is locked already, by this process or another
   */
  static StoreDirectory lock(Path directory) {
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw new StoreFailedException(
          directory + " is a file; a store needs a directory of its own", null);
    }
    try {
      DurableFiles.create(directory);
      return new StoreDirectory(directory, DirectoryLock.take(directory));
    } catch (IOException e) {
      throw FailStop.translate(directory, "opening the store", e);
    }
  }

  /**
   * Locks a directory that is a store's, changing nothing in it.
   *
   * @throws io.kvorum.api.StoreLockedException if it is locked already, by this process or another
   * @throws InvalidArgumentException if no store was ever opened in it
   */
  static StoreDirectory lockExisting(Path directory) {
    try {
      return new StoreDirectory(directory, DirectoryLock.takeExisting(directory));
    } catch (IOException e) {
      throw FailStop.translate(directory, "locking the store", e);
    }
  }

  /**
   * The generation in force; empty in a fresh directory.
   *
   * @throws InvalidArgumentException if the directory's content was never a store
   */
  Optional<Path> current() {
    Path pointer = directory.resolve(CURRENT);
    try {
      if (!Files.exists(pointer)) {
        if (lock.isMarked()) {
          throw new StoreCorruptException(
              "the store is damaged: "
                  + pointer
                  + " is missing; restore the directory from a snapshot or from another replica",
              null);
        }
        return Optional.empty();
      }
      String name = Files.readString(pointer, StandardCharsets.US_ASCII).trim();
      if (name.matches(LOCAL_NAME_IN_CURRENT)) {
        List<Path> named = generations(LOCAL_GENERATION_PATTERN);
        if (named.size() == 1) {
          return Optional.of(named.get(0));
        }
      }
      if (!name.matches(GENERATION_PATTERN) && !lock.isMarked()) {
        throw new InvalidArgumentException(
            directory
                + " is not a Kvorum store: its CURRENT file belongs to another program; use"
                + " another directory");
      }
      if (!name.matches(GENERATION_PATTERN) || !Files.isDirectory(directory.resolve(name))) {
        throw new StoreCorruptException(
            "the store is damaged: "
                + pointer
                + " names \""
                + name
                + "\", which is not a valid subdirectory; restore the store from a snapshot or"
                + " from another replica",
            null);
      }
      return Optional.of(directory.resolve(name));
    } catch (IOException e) {
      throw new StoreCorruptException("cannot read " + pointer + ": " + e, e);
    }
  }

  /** A path for the next generation; nothing is there yet. */
  Path next() {
    try {
      long highest =
          generations(ANY_GENERATION_PATTERN).stream()
              .mapToLong(entry -> Long.parseLong(entry.getFileName().toString().substring(4)))
              .max()
              .orElse(0);
      return directory.resolve(String.format(Locale.ROOT, "gen-%06d", highest + 1));
    } catch (IOException e) {
      throw new StoreFailedException("cannot list " + directory + ": " + e, e);
    }
  }

  /** Makes everything ready for {@link #switchTo}, durably; a failure here has changed nothing. */
  void prepareSwitchTo(Path generation) {
    try {
      DurableFiles.sync(generation);
      byte[] name = (generation.getFileName() + "\n").getBytes(StandardCharsets.US_ASCII);
      DurableFiles.write(directory.resolve(CURRENT_TEMPORARY), name);
      DurableFiles.sync(directory); // the generation's own name
    } catch (IOException e) {
      throw FailStop.translate(generation, "preparing to switch to the new copy of the store", e);
    }
  }

  /** Puts a complete, fsynced generation in force, durably, after {@link #prepareSwitchTo}. */
  void switchTo(Path generation) {
    Path temporary = directory.resolve(CURRENT_TEMPORARY);
    try {
      Files.move(temporary, directory.resolve(CURRENT), StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.sync(directory); // an error here stops the store
      lock.mark(); // from now on a missing CURRENT is damage, not an open that a crash cut short
    } catch (IOException e) {
      throw FailStop.translate(generation, "switching to the new copy of the store", e);
    }
  }

  /** Refuses a path, whose parent exists, that is or lies in something that the store may make. */
  void checkNotOwn(Path path) {
    try {
      Path absolute = path.toAbsolutePath();
      Path real = absolute.resolveSibling(".").toRealPath().resolve(absolute.getFileName());
      Path own = directory.toRealPath();
      String name = real.startsWith(own) ? own.relativize(real).getName(0).toString() : "";
      if (name.matches(ANY_GENERATION_PATTERN) || name.equals(CURRENT_TEMPORARY)) {
        throw new InvalidArgumentException(
            "cannot write a checkpoint to "
                + path
                + ": the path is among the files of the store; choose another directory");
      }
    } catch (IOException e) {
      throw FailStop.translate(path, "writing a checkpoint", e);
    }
  }

  /** Deletes every generation that is not in force. */
  void deleteOthers() {
    Optional<Path> current = current();
    try {
      for (Path generation : generations(ANY_GENERATION_PATTERN)) {
        if (!generation.equals(current.orElse(null))) {
          DurableFiles.deleteTree(generation);
        }
      }
    } catch (IOException e) {
      throw new StoreFailedException(
          "cannot delete unused copies of the store in " + directory + ": " + e, e);
    }
  }

  private List<Path> generations(String pattern) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.filter(entry -> entry.getFileName().toString().matches(pattern)).toList();
    }
  }

  /** Puts empty write-ahead logs into a copy of a database, in place of its logs. */
  static void emptyLogs(Path database) throws IOException {
    List<Path> logs;
    try (Stream<Path> files = Files.list(database)) {
      logs = files.filter(file -> file.toString().endsWith(".log")).toList();
    }
    for (Path log : logs) {
      Files.delete(log); // and not truncated: it may be a link to a log of an open database
      Files.createFile(log);
    }
  }

  /** Fsyncs every file of a flat directory, then the directory. */
  static void syncTree(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        DurableFiles.sync(file);
      }
    }
    DurableFiles.sync(directory);
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new StoreFailedException("cannot unlock " + directory + ": " + e, e);
    }
  }
}
