// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.attribute.PosixFilePermission.OWNER_READ;
import static java.nio.file.attribute.PosixFilePermission.OWNER_WRITE;
import static java.nio.file.attribute.PosixFilePermissions.asFileAttribute;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.OutputFailedException;
import io.kvorum.cli.text.StandardOutput;
import io.kvorum.store.DurableFiles;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/**
 * The file or folder of an export, which only its owner can read, and which gets its name when it
 * is whole; or standard output.
 */
public final class Target {

  public interface Writing<T> {
    T writeTo(OutputStream out) throws IOException;
  }

  /** A folder that has not got its name yet. */
  public interface Folder {
    <T> T write(String name, Writing<T> writing) throws IOException;
  }

  public interface Filling<T> {
    T fill(Folder folder) throws IOException;
  }

  private final String file;
  private final boolean isStdout;

  /**
   * Chooses where an export goes.
   *
   * @param printsJson whether the command's result needs standard output
   */
  public Target(String file, boolean printsJson) {
    this.file = file;
    this.isStdout = file.equals("-");
    if (isStdout && printsJson) {
      throw new InvalidInputException(
          "--json cannot be used while the entries are written to standard output;"
              + " export to a file");
    }
  }

  public static Writer text(OutputStream out) {
    return new BufferedWriter(new OutputStreamWriter(out, UTF_8), 1 << 16);
  }

  public <T> T write(FileFormat format, Writing<T> writing) {
    try {
      if (!isStdout) {
        return toFile(writing, Path.of(file));
      }
      PipeOutput out =
          new PipeOutput(
              new StandardOutput(), format == FileFormat.CSV || format == FileFormat.TSV);
      T done = writing.writeTo(out);
      out.finish();
      return done;
    } catch (UncheckedIOException e) {
      throw notWritten(requireNonNull(e.getCause()));
    } catch (IOException e) {
      throw notWritten(e);
    }
  }

  public <T> T writeFolder(Filling<T> filling) {
    if (isStdout) {
      throw new InvalidInputException("a folder cannot be written to standard output; name one");
    }
    try {
      return toFolder(filling, Path.of(file));
    } catch (IOException e) {
      throw notWritten(e);
    }
  }

  private RuntimeException notWritten(IOException e) {
    return isStdout
        ? new OutputFailedException(e)
        : new KvException(file + " was not written: " + DiskError.reason(e), e);
  }

  private static <T> T toFile(Writing<T> writing, Path target) throws IOException {
    Path unfinished = target.resolveSibling(unfinishedName(target));
    try {
      T done = fill(unfinished, writing);
      publish(unfinished, target);
      return done;
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  /* A temporary folder is private, and two exports to one name cannot mix their files in it. */
  private static <T> T toFolder(Filling<T> filling, Path target) throws IOException {
    Path unfinished = Files.createTempDirectory(parentOf(target), unfinishedName(target));
    try {
      T done =
          filling.fill(
              new Folder() {
                @Override
                public <R> R write(String name, Writing<R> writing) throws IOException {
                  return fill(unfinished.resolve(name), writing);
                }
              });
      DurableFiles.sync(unfinished);
      publish(unfinished, target);
      return done;
    } finally {
      DurableFiles.deleteTree(unfinished);
    }
  }

  private static String unfinishedName(Path target) {
    if (Files.exists(target)) {
      throw new InvalidInputException(target + " already exists; give a new name");
    }
    return target.getFileName() + ".unfinished";
  }

  private static Path parentOf(Path target) {
    return target.toAbsolutePath().resolveSibling(".");
  }

  private static <T> T fill(Path file, Writing<T> writing) throws IOException {
    T done;
    try (OutputStream out = createPrivate(file)) {
      done = writing.writeTo(out);
    }
    DurableFiles.sync(file); // or a power loss could leave the name on a part of the file
    return done;
  }

  private static void publish(Path unfinished, Path target) throws IOException {
    Files.move(unfinished, target);
    if (Files.isReadable(parentOf(target))) {
      DurableFiles.sync(parentOf(target));
    }
  }

  /* The file of a killed export is not used again, because another user may have it open. */
  private static OutputStream createPrivate(Path file) throws IOException {
    Files.deleteIfExists(file);
    FileAttribute<?>[] mode =
        file.getFileSystem().supportedFileAttributeViews().contains("posix")
            ? new FileAttribute<?>[] {asFileAttribute(Set.of(OWNER_READ, OWNER_WRITE))}
            : new FileAttribute<?>[0];
    return Channels.newOutputStream(Files.newByteChannel(file, Set.of(CREATE_NEW, WRITE), mode));
  }
}
