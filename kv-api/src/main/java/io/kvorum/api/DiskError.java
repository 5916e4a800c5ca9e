// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/*
 * Implementation notes. Java has no type for a full disk: there is only the system's error message,
 * in the language of the process. Linux has a device that is always full, so a write to that device
 * yields the message.
 */

/**
 * Interprets the errors of a file system: on Linux in every language of the system, elsewhere in
 * English.
 *
 * <pre>{@code
 * try {
 *   Files.write(file, content);
 *   return "written";
 * } catch (IOException e) {
 *   return DiskError.isFull(e) ? "free some space, then try again" : DiskError.reason(e);
 * }
 * }</pre>
 */
public final class DiskError {

  private static final Path ALWAYS_FULL = Path.of("/dev/full");
  private static final List<String> FULL = sentences();

  private DiskError() {}

  /** Returns whether this error, or one of its causes, reports a full disk or quota. */
  public static boolean isFull(Throwable error) {
    Preconditions.notNull(error, "error");
    for (Throwable t = error; t != null; t = t.getCause()) {
      String message = t.getMessage();
      if (message != null && FULL.stream().anyMatch(message::contains)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the reason for the error, with the file if the error names one; never only the name of
   * a file.
   */
  public static String reason(Throwable error) {
    Preconditions.notNull(error, "error");
    String message = error.getMessage();
    if (message == null) {
      return error.getClass().getSimpleName();
    }
    if (!(error instanceof FileSystemException known) || known.getReason() != null) {
      return message;
    }
    if (known instanceof AccessDeniedException) {
      return "permission denied: " + message;
    }
    if (known instanceof NoSuchFileException) {
      return "no such file or directory: " + message;
    }
    if (known instanceof FileAlreadyExistsException) {
      return "exists already: " + message;
    }
    return known.getClass().getSimpleName() + ": " + message;
  }

  private static List<String> sentences() {
    List<String> sentences = new ArrayList<>();
    sentences.add("No space left on device");
    sentences.add("Disk quota exceeded");
    sentences.add("Disc quota exceeded"); // macOS
    sentences.add("There is not enough space on the disk"); // Windows
    sentences.add("The disk is full"); // Windows
    if (Files.exists(ALWAYS_FULL) && !Files.isRegularFile(ALWAYS_FULL)) {
      // Not a channel: an interrupt of the calling thread would close a channel.
      try (OutputStream device = new FileOutputStream(ALWAYS_FULL.toFile())) {
        device.write(0);
      } catch (FileNotFoundException e) {
        // The device cannot be opened, so only the English messages are recognised.
      } catch (IOException e) {
        sentences.add(String.valueOf(e.getMessage()));
      }
    }
    return List.copyOf(sentences);
  }
}
