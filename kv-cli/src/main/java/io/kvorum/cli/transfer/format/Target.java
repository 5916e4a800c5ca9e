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
 * The file of an export, which only its owner can read, and which gets its name when it is whole;
 * or standard output.
 */
public final class Target {

  public interface Writing<T> {
    T writeTo(OutputStream out) throws IOException;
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

  private RuntimeException notWritten(IOException e) {
    return isStdout
        ? new OutputFailedException(e)
        : new KvException(file + " was not written: " + DiskError.reason(e), e);
  }

  private static <T> T toFile(Writing<T> writing, Path target) throws IOException {
    if (Files.exists(target)) {
      throw new InvalidInputException(target + " already exists; name a new file");
    }
    Path unfinished = target.resolveSibling(target.getFileName() + ".unfinished");
    try {
      T done;
      try (OutputStream out = createPrivate(unfinished)) {
        done = writing.writeTo(out);
      }
      DurableFiles.sync(unfinished); // or a power loss could leave the name on a part of the file
      Files.move(unfinished, target);
      Path folder = target.toAbsolutePath().resolveSibling(".");
      if (Files.isReadable(folder)) {
        DurableFiles.sync(folder);
      }
      return done;
    } finally {
      Files.deleteIfExists(unfinished);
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
