// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.api.DiskError;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.Progress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A file with entries or rows, which can be read again and again. Standard input and pipes are
 * copied into a temporary file for that. One thread.
 */
public final class Source implements AutoCloseable {

  private static final int LOOK_CHARS = 1 << 14;

  private static final String ZIP = "504b0304";

  /** The container of an encrypted workbook, and of the format before .xlsx. */
  private static final String COMPOUND_FILE = "d0cf11e0";

  /** By the first bytes of a compressed file. */
  private static final Map<String, String> UNPACKERS =
      Map.of("1f8b08", "gunzip", "28b52ffd", "unzstd", "fd377a585a00", "unxz");

  /** Reads a file in the format that was found. */
  public interface Content {
    void readCsv(Source source, BufferedReader text) throws IOException;

    void readJson(Text text) throws IOException;

    void readWorkbook(XlsxArchive archive, Progress progress) throws IOException;
  }

  /** Opens the text at its start. */
  public interface Text {
    BufferedReader open() throws IOException;
  }

  private final String name;
  private final FileChannel content;
  private final boolean isFile;
  private final SourceOptions options;

  private Source(String name, FileChannel content, boolean isFile, SourceOptions options) {
    this.name = name;
    this.content = content;
    this.isFile = isFile;
    this.options = options;
  }

  /**
   * Opens a file or standard input.
   *
   * @param path null for standard input
   * @throws InvalidInputException if it cannot be read
   */
  static Source open(@Nullable Path path, SourceOptions options) {
    String name = path == null ? "standard input" : path.toString();
    if (path != null && (!Files.exists(path) || Files.isDirectory(path))) {
      throw new InvalidInputException("there is no file " + path);
    }
    try {
      if (path != null && Files.isRegularFile(path)) {
        return new Source(name, FileChannel.open(path), true, options);
      }
    } catch (IOException e) {
      throw unreadable(name, e);
    }
    try (InputStream in = path == null ? System.in : Files.newInputStream(path)) {
      return new Source(name, copy(in), false, options);
    } catch (IOException e) {
      throw new InvalidInputException(
          name + " cannot be copied into a temporary file: " + DiskError.reason(e));
    }
  }

  /** An empty one, which is deleted when it is closed. */
  public static FileChannel temporaryFile() throws IOException {
    return FileChannel.open(
        Files.createTempFile("kv-import", ""),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }

  private static FileChannel copy(InputStream in) throws IOException {
    FileChannel copy = temporaryFile();
    try {
      var _ = in.transferTo(Channels.newOutputStream(copy));
      return copy;
    } catch (IOException | RuntimeException e) {
      copy.close();
      throw e;
    }
  }

  private static InvalidInputException unreadable(String name, IOException e) {
    return new InvalidInputException(name + " cannot be read: " + DiskError.reason(e));
  }

  /** For messages. */
  public String name() {
    return name;
  }

  /** The format that the user has named; null if the content decides. */
  public @Nullable FileFormat format() {
    return options.format;
  }

  /** The origin that the user has named, or null. */
  public @Nullable Origin from() {
    return options.from;
  }

  /** The origin, if it is a database or another program that writes each text as it is. */
  public @Nullable Origin database() {
    return from() == Origin.SPREADSHEET || from() == Origin.KVORUM ? null : from();
  }

  /** The cell that the user has named as the spelling of null, if any. */
  public @Nullable String nullWord() {
    return options.nullWord;
  }

  /** The text from its start, beside any reading that is under way. */
  public BufferedReader text() throws IOException {
    return InputText.open(new FromStart(count -> {}), options.charset);
  }

  /** False for standard input and pipes. */
  public boolean isFile() {
    return isFile;
  }

  /**
   * Reads all entries.
   *
   * @param task what is done with them, for the progress
   * @throws InvalidInputException if it cannot be read, or naming the line that is wrong
   */
  public void read(String task, int maxValueBytes, Notices notices, EntryVisitor visitor) {
    read(task, new Reading(name, maxValueBytes, notices, visitor));
  }

  public void read(String task, Content reading) {
    try {
      String start = HexFormat.of().formatHex(new FromStart(count -> {}).readNBytes(8));
      checkKind(start);
      if (format() == null ? start.startsWith(ZIP) : format() == FileFormat.XLSX) {
        readWorkbook(task, reading);
      } else {
        readText(task, reading);
      }
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  private void readWorkbook(String task, Content reading) throws IOException {
    if (database() != null) {
      throw new InvalidInputException(name + " is a workbook; leave out --from");
    }
    try (Progress progress = new Progress(task, "rows", -1);
        XlsxArchive archive = XlsxArchive.open(name, new FromStart(count -> {}))) {
      if (options.sheet != null) {
        archive.keepOnly(options.sheet);
      }
      reading.readWorkbook(archive, progress);
    }
  }

  private void readText(String task, Content reading) throws IOException {
    if (options.sheet != null) {
      throw new InvalidInputException(name + " is no workbook; leave out --sheet");
    }
    try (Progress progress = new Progress(task, "bytes", content.size())) {
      Text counted = () -> InputText.open(new FromStart(progress::reached), options.charset);
      BufferedReader text = counted.open();
      if (!isJson(text)) {
        reading.readCsv(this, text);
      } else if (nullWord() == null) {
        reading.readJson(counted);
      } else {
        throw new InvalidInputException(
            name + " is JSON, which has its own null; leave out --null");
      }
    }
  }

  private void checkKind(String start) {
    if (start.startsWith(COMPOUND_FILE)) {
      throw new InvalidInputException(
          name + " has a password or the older .xls format; save it as .xlsx without a password");
    }
    for (Map.Entry<String, String> each : UNPACKERS.entrySet()) {
      if (start.startsWith(each.getKey())) {
        String advice = "unpack it, or pipe the output of " + each.getValue() + " -c";
        throw new InvalidInputException(
            name + " is compressed; " + advice + " into this command, with - as the file");
      }
    }
  }

  private boolean isJson(BufferedReader text) throws IOException {
    if (options.format != null) {
      return options.format == FileFormat.JSON;
    }
    text.mark(LOOK_CHARS);
    int first = afterSpaces(text);
    int second = first == '[' ? afterSpaces(text) : ' ';
    text.reset();
    if (first < 0) {
      throw new InvalidInputException(name + " is empty");
    }
    return first == '{' || second == '{' || second == ']' || FileFormat.isJson(name);
  }

  private static int afterSpaces(BufferedReader text) throws IOException {
    int next = text.read();
    for (int i = 2; i < LOOK_CHARS / 2 && Character.isWhitespace(next); i++) {
      next = text.read();
    }
    return next;
  }

  @Override
  public void close() {
    try {
      content.close();
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  /** The content once more; it tells how much was read. Closing it leaves the file open. */
  private final class FromStart extends InputStream {

    private final LongConsumer progress;
    private long count;

    FromStart(LongConsumer progress) {
      this.progress = progress;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int read = content.read(ByteBuffer.wrap(bytes, offset, length), count);
      if (read > 0) {
        count += read;
        progress.accept(count);
      }
      return read;
    }
  }
}
