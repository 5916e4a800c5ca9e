// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.DiskError;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.cli.data.Forms;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.RangeOptions;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.OutputFailedException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.StandardOutput;
import io.kvorum.cli.text.Terminal;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv export}: writes the entries of a range to a file. */
@Command(
    name = "export",
    mixinStandardHelpOptions = true,
    description = "Exports a consistent snapshot of entries to a file.",
    footer = {
      "",
      "JSON lines, CSV, or a workbook (.xlsx), whose cells a spreadsheet keeps as text. kv import"
          + " reads them all. Locks are left out; kv backup keeps everything.",
      "Exit code: 0 written, 1 it failed and there is no file, 2 nothing was begun."
    })
public final class ExportCommand implements Callable<Integer> {

  private static final String STDOUT = "-";

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private RangeOptions range = new RangeOptions();
  @Mixin private Forms forms = new Forms();
  @Mixin private MomentOptions moment = new MomentOptions();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "json, csv, tsv or xlsx; by default the name of the file says it")
  private @Nullable FileFormat format;

  @Option(
      names = "--without-large",
      description = "leave out large values, which are not held in memory as a whole")
  private boolean withoutLarge;

  @Option(names = "--with-expiries", description = "also write when entries expire, as expire_at")
  private boolean withExpiries;

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Parameters(paramLabel = "FILE", description = "the new file; - for standard output")
  private String file = "";

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    KeyRange keys = range.range(forms);
    boolean isStdout = file.equals(STDOUT);
    if (isStdout && json) {
      throw new InvalidInputException("--json prints to standard output, where the entries go");
    }
    Unloading done;
    try (KeySpace from = open(keys)) {
      from.omissions(keys).forEach(terminal::say);
      done = isStdout ? write(from, keys, new StandardOutput()) : toFile(from, keys, Path.of(file));
    } catch (UncheckedIOException e) {
      throw notWritten(Objects.requireNonNull(e.getCause()));
    } catch (IOException e) {
      throw notWritten(e);
    }
    done.warnings().forEach(terminal::say);
    if (json) {
      terminal.print(
          new JsonObject().put("entries", done.written()).put("left_out", done.left()).toString());
    } else {
      String rest = done.left() == 0 ? "" : "; " + done.left() + " with large values were left out";
      terminal.say("exported " + done.written() + " entries" + rest);
    }
    return 0;
  }

  private KeySpace open(KeyRange keys) {
    OptionalLong past = moment.timestamp();
    if (past.isEmpty()) {
      return keySpace.toRead();
    }
    RunningMember member = keySpace.toRunning("an export of a past moment");
    try {
      member.scanAt(member.timestampOf(keys, past.getAsLong()));
      return member;
    } catch (RuntimeException e) {
      member.close();
      throw e;
    }
  }

  private RuntimeException notWritten(IOException e) {
    return file.equals(STDOUT)
        ? new OutputFailedException(e)
        : new KvException(file + " was not written: " + DiskError.reason(e), e);
  }

  /* Under its name only when it is whole. */
  private Unloading toFile(KeySpace from, KeyRange keys, Path target) throws IOException {
    if (Files.exists(target)) {
      throw new InvalidInputException(target + " exists already; name a new file");
    }
    Path unfinished = target.resolveSibling(target.getFileName() + ".unfinished");
    try {
      Unloading done;
      try (FileChannel channel =
          FileChannel.open(
              unfinished,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE)) {
        done = write(from, keys, Channels.newOutputStream(channel));
      }
      Files.move(unfinished, target);
      return done;
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  private Unloading write(KeySpace from, KeyRange keys, OutputStream out) throws IOException {
    try (Progress progress = new Progress("exporting", "entries", -1)) {
      EntryOutput entries = output(out);
      Unloading done = new Unloading(entries, withoutLarge, withExpiries, progress);
      from.forEach(keys, false, done);
      entries.finish();
      return done;
    }
  }

  private EntryOutput output(OutputStream out) throws IOException {
    return switch (format == null ? FileFormat.of(file) : format) {
      case JSON -> new JsonLines.Output(text(out), forms.keys(), forms.values());
      case CSV -> new CsvFile.Output(text(out), ',', forms.keys(), forms.values(), withExpiries);
      case TSV -> new CsvFile.Output(text(out), '\t', forms.keys(), forms.values(), withExpiries);
      case XLSX -> new XlsxOutput(out, forms.keys(), forms.values(), withExpiries);
    };
  }

  private static Writer text(OutputStream out) {
    return new BufferedWriter(new OutputStreamWriter(out, UTF_8), 1 << 16);
  }
}
