// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.data.Forms;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.RangeOptions;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Terminal;
import io.kvorum.cli.transfer.format.EntryCells;
import io.kvorum.cli.transfer.format.EntryOutput;
import io.kvorum.cli.transfer.format.ExpiryOptions;
import io.kvorum.cli.transfer.format.FileFormat;
import io.kvorum.cli.transfer.format.JsonLines;
import io.kvorum.cli.transfer.format.Target;
import java.io.IOException;
import java.io.OutputStream;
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

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();
  @Mixin private RangeOptions range = new RangeOptions();
  @Mixin private Forms forms = new Forms();
  @Mixin private MomentOptions moment = new MomentOptions();
  @Mixin private ExpiryOptions expiries = new ExpiryOptions();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "json, csv, tsv or xlsx; taken from the file's extension by default")
  private @Nullable FileFormat format;

  @Option(
      names = "--without-large",
      description = "leave out large values, which are not held in memory as a whole")
  private boolean withoutLarge;

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Parameters(paramLabel = "FILE", description = "the new file; - for standard output")
  private String file = "";

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    KeyRange keys = range.range(forms);
    Target target = new Target(file, json);
    FileFormat layout = FileFormat.of(file, format);
    Unloading done;
    try (KeySpace from = open(keys)) {
      from.omissions(keys).forEach(terminal::say);
      done = target.write(layout, out -> write(from, keys, output(layout, out)));
    }
    done.warnings().forEach(terminal::say);
    if (json) {
      terminal.print(
          new JsonObject()
              .with("entries", done.written())
              .with("left_out", done.left())
              .toString());
    } else {
      String rest = done.left() == 0 ? "" : "; " + done.left() + " with large values were left out";
      terminal.say("exported " + done.written() + " entries" + rest);
    }
    return 0;
  }

  private KeySpace open(KeyRange keys) {
    OptionalLong past = moment.timestamp();
    KeySpace from =
        past.isEmpty() ? keySpace.toRead() : keySpace.toRunning("an export of a past moment");
    try {
      if (from instanceof RunningMember member) {
        member.scanAt(
            keys,
            past.isEmpty()
                ? member.kv().readTimestamp(keys, ReadOptions.linearizable())
                : member.timestampOf(keys, past.getAsLong()));
      }
      return from;
    } catch (RuntimeException e) {
      from.close();
      throw e;
    }
  }

  private Unloading write(KeySpace from, KeyRange keys, EntryOutput entries) throws IOException {
    try (Progress progress = new Progress("exporting", "entries", -1)) {
      Unloading done = new Unloading(entries, withoutLarge, expiries.areWritten(), progress);
      from.forEach(keys, false, done);
      entries.finish();
      return done;
    }
  }

  private EntryOutput output(FileFormat layout, OutputStream out) throws IOException {
    return layout == FileFormat.JSON
        ? new JsonLines.Output(Target.text(out), forms.keys(), forms.values())
        : new EntryCells(layout, out, forms.keys(), forms.values(), expiries.areWritten());
  }
}
