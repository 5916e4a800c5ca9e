// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store;

import io.kvorum.api.InvalidArgumentException;
import java.nio.file.FileSystems;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/*
 * Implementation notes. RocksJava hands a path to RocksDB in the JVM's own form of UTF-8,
 * regardless of the encoding of file names, and that form writes a character above U+FFFF as two
 * halves. RocksDB then looks for another directory than Java has made.
 */

/** Paths as RocksDB gets them. */
public final class NativePath {

  private NativePath() {}

  /**
   * The text by which RocksDB finds the same file as Java.
   *
   * @throws InvalidArgumentException if there is none
   */
  public static String of(Path path) {
    if (!path.getFileSystem().equals(FileSystems.getDefault())) {
      throw new InvalidArgumentException(
          "the path " + path.toUri() + " cannot be used: RocksDB needs the default file system");
    }
    String encoding = System.getProperty("sun.jnu.encoding", "UTF-8");
    String here = System.getProperty("user.dir");
    try {
      var _ = Path.of(here);
    } catch (InvalidPathException e) {
      // Java then takes another directory for the working directory, and parts of it do not work at
      // all.
      throw new InvalidArgumentException(
          "the name of the working directory "
              + here
              + " cannot be decoded as "
              + encoding
              + "; start the process with LC_ALL=C.UTF-8, or in another directory");
    }
    return of(path, encoding);
  }

  static String of(Path path, String encoding) {
    String text = path.toString();
    boolean whole = isWhole(path, text);
    if (whole && text.chars().allMatch(c -> c < 0x80)) {
      return text;
    }
    if (!Platform.CURRENT.takesUtf8Paths(encoding)) {
      throw new InvalidArgumentException(
          "the path "
              + path
              + " cannot be used: RocksDB supports non-ASCII paths only if file names are"
              + " encoded in UTF-8, but this process uses "
              + encoding
              + "; start the process with LC_ALL=C.UTF-8, or use another path");
    }
    if (!whole || text.chars().anyMatch(c -> Character.isSurrogate((char) c))) {
      throw new InvalidArgumentException(
          "the path "
              + path
              + " cannot be used: RocksDB does not support emoji or other characters above"
              + " U+FFFF in paths; use another path");
    }
    return text;
  }

  /** False when a name holds bytes that are no text in the encoding; they become question marks. */
  private static boolean isWhole(Path path, String text) {
    try {
      return path.getFileSystem().getPath(text).equals(path);
    } catch (InvalidPathException e) {
      return false;
    }
  }
}
