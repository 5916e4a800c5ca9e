// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Files and directories that must be there after a power loss, or must be gone. */
public final class DurableFiles {

  private static final int MAX_WRITE_BYTES = 256 * 1024;

  private DurableFiles() {}

  /**
   * Makes a directory and the parents that are missing, each fsynced into its own parent, and
   * closed as by {@link #createClosed}.
   *
   * <p>Other callers may be making the same directories. The deepest directory that exists already
   * is fsynced into its parent too, if that can be read: its creator may have died before that
   * fsync.
   *
   * @throws IOException if a file stands where a directory should be, or a directory cannot be made
   */
  public static void create(Path directory) throws IOException {
    create(directory, any -> false);
  }

  /** As {@link #create(Path)}, but with {@link #createForGroup} for some of the directories. */
  public static void create(Path directory, Predicate<Path> isForGroup) throws IOException {
    Path absolute = directory.toAbsolutePath().normalize();
    Path parent = absolute.getParent();
    if (Files.isDirectory(absolute)) {
      if (parent != null && Files.isReadable(parent)) {
        sync(parent);
      }
      return;
    }
    if (parent != null) {
      create(parent, isForGroup);
    }
    try {
      createOne(absolute, isForGroup.test(absolute));
    } catch (FileAlreadyExistsException e) {
      if (!Files.isDirectory(absolute)) {
        throw new FileAlreadyExistsException(
            absolute.toString(), null, "cannot create the directory: a file with this name exists");
      }
    }
    if (parent != null) {
      sync(parent);
    }
  }

  /**
   * Makes one directory that other users cannot enter, not yet durable. It has the permissions of
   * its parent's group only if the parent is closed to others, and so was shared on purpose.
   */
  public static void createClosed(Path directory) throws IOException {
    createOne(directory, false);
  }

  /** As {@link #createClosed}, but the group may read the directory if it may read the parent. */
  public static void createForGroup(Path directory) throws IOException {
    createOne(directory, true);
  }

  private static void createOne(Path directory, boolean isForGroup) throws IOException {
    if (hasModes(directory)) {
      Files.createDirectory(
          directory, PosixFilePermissions.asFileAttribute(closedMode(directory, isForGroup)));
    } else {
      Files.createDirectory(directory);
    }
  }

  /** Closes a new directory that other code has made, as {@link #createClosed} would have. */
  public static void close(Path directory) throws IOException {
    if (hasModes(directory)) {
      Set<PosixFilePermission> mode = closedMode(directory, false);
      mode.retainAll(Files.getPosixFilePermissions(directory));
      try {
        Files.setPosixFilePermissions(directory, mode);
      } catch (FileSystemException fixed) {
        // Some mounts, such as those of SMB, give all files one mode, and refuse another.
      }
    }
  }

  private static boolean hasModes(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  private static Set<PosixFilePermission> closedMode(Path directory, boolean isForGroup)
      throws IOException {
    Set<PosixFilePermission> allowed = PosixFilePermissions.fromString("rwx------");
    Set<PosixFilePermission> ofParent =
        Files.getPosixFilePermissions(directory.toAbsolutePath().resolveSibling("."));
    if (Collections.disjoint(ofParent, PosixFilePermissions.fromString("------rwx"))) {
      allowed.addAll(ofParent);
    } else if (isForGroup) {
      PosixFilePermissions.fromString("---r-x---").stream()
          .filter(ofParent::contains)
          .forEach(allowed::add);
    }
    return allowed;
  }

  /**
   * Fsyncs a file's content, or a directory's names. An interrupt does not fail it, so a caller may
   * take each failure for one of the disk.
   */
  public static void sync(Path path) throws IOException {
    Platform.CURRENT.sync(path);
  }

  /**
   * Writes a file of an existing directory, in place of any old file; durable on return. After a
   * power loss either the old or the new file is there, as a whole.
   */
  public static void replace(Path file, byte[] content) throws IOException {
    Path target = file.toAbsolutePath();
    Path temporary = target.resolveSibling(target.getFileName() + ".tmp");
    write(temporary, content);
    rename(temporary, target);
  }

  /** Renames within one directory, at once or not at all; durable on return. */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    sync(to.toAbsolutePath().resolveSibling("."));
  }

  /** Writes a file, over any old file, and fsyncs its content (not its name). */
  public static void write(Path file, byte[] content) throws IOException {
    Files.write(file, content); // unlike a channel, its stream survives an interrupt
    sync(file);
  }

  /**
   * Writes the remaining bytes of a buffer to a file, and fsyncs its content (not its name).
   *
   * @throws java.nio.channels.ClosedByInterruptException if the thread is interrupted
   */
  public static void write(Path file, ByteBuffer content) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      // The JDK keeps a buffer outside the heap for each thread, as long as the longest write.
      int end = content.limit();
      while (content.position() < end) {
        content.limit(Math.min(end, content.position() + MAX_WRITE_BYTES));
        var _ = channel.write(content);
      }
      channel.force(true);
    }
  }

  /** Makes a hard link, not yet durable; false when the file system cannot link the two places. */
  public static boolean link(Path file, Path link) {
    try {
      Files.createLink(link, file);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  /** Deletes a file or a directory with all it holds; nothing happens when there is none. */
  public static void deleteTree(Path path) throws IOException {
    for (Path each : deepestFirst(path)) {
      Files.deleteIfExists(each);
    }
  }

  /** The entries of a directory, by name; empty when it does not exist. */
  public static List<Path> list(Path dir) throws IOException {
    try (Stream<Path> entries = Files.list(dir)) {
      return entries.sorted().toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /** A file or a directory with all it holds, itself last; empty when it does not exist. */
  public static List<Path> deepestFirst(Path root) throws IOException {
    if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(root)) {
      return paths.sorted(Comparator.reverseOrder()).toList();
    }
  }
}
