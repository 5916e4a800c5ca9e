// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.entries;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.AuditedWrites;
import io.kvorum.cli.data.ImportJournal;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Advice;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.cli.transfer.format.SourceOptions;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.Fingerprints;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv import}: writes the entries of a file. */
@Command(
    name = "import",
    mixinStandardHelpOptions = true,
    description = "Imports entries from a file, overwriting existing keys.",
    footer = {
      "",
      "Reads JSON objects like {\"key\":\"k\",\"value\":\"v\"}, and CSV or a workbook (.xlsx)"
          + " with a line that names the columns key and value. A field or column key_hex,"
          + " key_base64, value_hex or value_base64 holds bytes, and expire_at a time like"
          + " 2030-01-31T12:00:00Z. It also reads the output of etcdctl get -w json, and one"
          + " object like {\"k\":\"v\"}.",
      "All input is checked before the first entry is written. What is left out is"
          + " reported. For rows of a table, use kv tables import.",
      "Exit code: 0 all is written, 1 it failed, 2 the file cannot be used."
    })
public final class ImportCommand implements Callable<Integer> {

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();

  @Mixin private SourceOptions input = new SourceOptions();

  @Option(names = "--keep-existing", description = "write only keys that have no value")
  private boolean keepExisting;

  @Option(
      names = RecordsCheck.REPAIR,
      description =
          "load the rows of tables, even of existing ones, and compute their indexes anew")
  private boolean repairIndexes;

  @Option(names = "--json", description = "print the result as JSON")
  private boolean json;

  @Parameters(paramLabel = "FILE", description = "the file; - for standard input")
  private String file = "";

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    Terminal terminal = Terminal.of(spec);
    int maxValueBytes = keySpace.maxValueBytes();
    try (Source source = input.open(file);
        KeySpace to = keySpace.toWrite()) {
      RecordsCheck records = new RecordsCheck(to, words(), keepExisting, repairIndexes);
      byte[] prefix = check(source, records, maxValueBytes, terminal);
      records.finish(
          visitor -> source.read("checking tables", maxValueBytes, new Notices(), visitor));
      write(source, to, records, records.widened(prefix), maxValueBytes);
    }
    return 0;
  }

  /* The command line that repeats this import in any working directory. */
  private List<String> words() {
    List<String> words =
        new ArrayList<>(
            List.of("import", file.equals("-") ? file : Path.of(file).toAbsolutePath().toString()));
    words.addAll(
        Advice.given(
            requireNonNull(spec),
            "--format",
            "--charset",
            "--from",
            "--null",
            "--sheet",
            "--keep-existing",
            RecordsCheck.REPAIR));
    return words;
  }

  /* Returns the prefix of all keys. */
  private byte[] check(Source source, RecordsCheck records, int maxValueBytes, Terminal terminal) {
    Notices notices = new Notices();
    boolean[] isSorted = {true};
    byte[][] last = {{}};
    long[] entries = {0};
    byte[][] prefix = {{}};
    source.read(
        "checking",
        maxValueBytes,
        notices,
        (entry, place) -> {
          prefix[0] =
              entries[0]++ == 0
                  ? entry.key()
                  : AuditedWrites.commonPrefix(List.of(prefix[0], entry.key()));
          isSorted[0] &= Arrays.compareUnsigned(last[0], entry.key()) < 0;
          last[0] = entry.key();
          records.add(entry, place);
        });
    if (!isSorted[0]) {
      checkRepetitions(source, maxValueBytes);
    }
    notices.sentences(source.name(), "keys and values").forEach(terminal::say);
    if (entries[0] == 0 && source.isFile()) {
      throw new InvalidInputException(source.name() + " holds no entry");
    }
    return prefix[0];
  }

  /* Otherwise the order of the lines would choose a value. */
  private static void checkRepetitions(Source source, int maxValueBytes) {
    Fingerprints fingerprints = new Fingerprints();
    try (HashFile seen = new HashFile()) {
      source.read(
          "comparing keys",
          maxValueBytes,
          new Notices(),
          (entry, place) -> {
            long own = fingerprints.of(entry.value(), Codec.int64().encode(entry.expireAt())) >>> 1;
            long earlier = seen.putIfAbsent(entry.key(), own);
            if (earlier != HashFile.ABSENT && earlier != own) {
              throw place.refused(
                  "an earlier line has the key "
                      + Shown.bytes(entry.key())
                      + " with another value or expiry; delete one of the lines");
            }
          });
    }
  }

  private void write(
      Source source, KeySpace to, RecordsCheck records, byte[] prefix, int maxValueBytes) {
    Terminal terminal = Terminal.of(spec);
    long before = to.timestamp(KeyRange.prefix(prefix));
    boolean mayOverwrite =
        !keepExisting && before != 0 && !to.kv().scan(KeyRange.prefix(prefix), 1).isEmpty();
    ImportJournal journal =
        mayOverwrite ? new ImportJournal(to.kv(), terminal, prefix, before) : null;
    Loading loading = new Loading(to, keepExisting, records::markOf, journal);
    CommandEvent event =
        CommandEvent.of("import").with("file", source.name()).with("prefix", prefix);
    try (journal;
        AuditedRun audit = new AuditedRun(to, event, before)) {
      records.write(
          visitor -> source.read("importing", maxValueBytes, new Notices(), visitor), loading);
      audit.done(loading.written(), loading.lastCommitTs());
      if (journal != null && loading.lastCommitTs() > 0) {
        journal.conclude("existing values may have been overwritten; that can be reverted");
      }
    } catch (InvalidInputException | InvalidArgumentException | KvException e) {
      throw new KvException(
          e.getMessage() + " (" + loading.settle() + " entries were written before the failure)",
          e);
    }
    if (loading.expired() > 0) {
      terminal.say(loading.expired() + " entries were left out, because they have expired");
    }
    if (loading.kept() > 0) {
      terminal.say(loading.kept() + " entries were left out, because their keys have values");
    }
    if (json) {
      terminal.print(new JsonObject().with("entries", loading.written()).toString());
    } else {
      terminal.say("imported " + loading.written() + " entries");
    }
  }
}
