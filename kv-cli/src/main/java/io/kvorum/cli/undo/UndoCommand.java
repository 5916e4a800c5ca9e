// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.undo;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.backup.BucketOptions;
import io.kvorum.cli.data.AuditedRun;
import io.kvorum.cli.data.Forms;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.MomentOptions;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.data.UndoRequest;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.folder.Cleanup;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.text.Advice;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.raft.internal.tools.CommandStore;
import io.kvorum.raft.internal.tools.StoredRoutes;
import io.kvorum.raft.internal.tools.Wording;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.tools.Schemas;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv undo}: shows what it would change, asks, and writes. */
@Command(
    name = "undo",
    mixinStandardHelpOptions = true,
    description = "Brings the keys of a prefix back from a past moment into a running cluster.",
    footer = {
      "",
      "By default only missing keys come back. The changes are shown before anything is written. After an interruption, run the same command again.",
      "Exit code: 0 done, 1 declined or it failed, 2 nothing was begun."
    })
public final class UndoCommand implements Callable<Integer> {

  private static final int SHOWN_KEYS = 10;

  /** Longer than an election, and than a transaction that locks a key. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();

  @Option(
      names = "--prefix",
      required = true,
      paramLabel = "KEY",
      description = "the prefix of the keys; '' for all")
  private String prefix = "";

  @Mixin private MomentOptions moment = new MomentOptions();

  @Option(
      names = "--until",
      paramLabel = "TIME|TS",
      description = "the end of the mistake: revert every write up to here, and none after it")
  private @Nullable String until;

  @Option(names = "--overwrite", description = "replace and delete newer values, too")
  private boolean overwrite;

  @Option(
      names = "--journal",
      paramLabel = "FILE",
      description = "revert only the import that wrote this file")
  private @Nullable Path journal;

  @Option(
      names = "--backups",
      paramLabel = "FOLDER",
      description =
          "read the moment from these backups, by default their newest state, and not from the cluster's history")
  private @Nullable String backups;

  @Mixin private BucketOptions bucket = new BucketOptions();

  @Option(
      names = "--temp-dir",
      paramLabel = "DIR",
      description = "where the changes and the restored backups are kept meanwhile")
  private Path tempDir = Path.of(System.getProperty("java.io.tmpdir"));

  @Mixin private Forms forms = new Forms();

  @Option(names = "--list", description = "show all keys that differ, not only the first")
  private boolean list;

  @Option(names = "--dry-run", description = "only show the changes")
  private boolean dryRun;

  @Option(names = "--yes", description = "do not ask")
  private boolean yes;

  @Option(names = "--json", description = "print the counts as JSON; with --yes or --dry-run")
  private boolean json;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    byte[] keys = forms.key(prefix);
    OptionalLong named = moment.timestamp();
    long before = named.orElse(MvccStore.LATEST);
    long after = until == null ? 0 : MomentOptions.parse(until);
    if (named.isEmpty() && (backups == null || until != null)) {
      throw new InvalidInputException(
          "kv undo needs a target time; specify a time before the mistake, with"
              + " --time or --timestamp");
    } else if (until != null && after < before) {
      throw new InvalidInputException("--until must not be earlier than --time or --timestamp");
    } else if (journal != null && (until != null || overwrite)) {
      throw new InvalidInputException("--journal cannot be combined with --until or --overwrite");
    } else if (Comparison.isOfLock(keys)) {
      throw new InvalidInputException(
          "locks are not restored by kv undo; their holders must acquire them again");
    } else if (json && (list || !(yes || dryRun))) {
      throw new InvalidInputException(
          "--json needs --yes or --dry-run, and cannot be combined with --list");
    }
    return backups == null
        ? run(keys, before, after, null)
        : bucket.in(backups, folder -> run(keys, before, after, folder));
  }

  private int run(byte[] keys, long before, long after, @Nullable Path folder) {
    if (folder != null && !Files.exists(folder)) {
      throw new InvalidInputException("there is no backup at " + folder);
    }
    RunFolder scratch = RunFolder.temporaryIn(tempDir, "kv-undo");
    try (var _ = Cleanup.ofFolder(scratch);
        ImportedKeys imported = journal == null ? null : new ImportedKeys(journal, before);
        RunningMember cluster = keySpace.toRunning("kv undo")) {
      CommandStore store = cluster.store().withTimeout(keySpace.timeout().or(TIMEOUT));
      ReplicatedKv kv = store.kv();
      try (Moments moments =
              new Moments(
                  cluster, kv, KeyRange.prefix(keys), folder, scratch.path(), Terminal.of(spec));
          Undo undo =
              prepare(
                  moments,
                  imported,
                  cluster,
                  kv,
                  new UndoRequest(
                      keys,
                      before,
                      after,
                      overwrite,
                      journal == null ? null : journal.toAbsolutePath(),
                      source()),
                  scratch.path())) {
        CommandEvent event =
            CommandEvent.of("undo")
                .with("prefix", keys)
                .with("source", folder == null ? "history" : folder)
                .with("moment", before == MvccStore.LATEST ? "newest" : Wording.time(before))
                .with("overwrite", overwrite)
                .with("moment_ts", before == MvccStore.LATEST ? "newest" : before)
                .with("end_ts", until == null ? "none" : after);
        return run(undo, cluster, store, KeyRange.prefix(keys), event);
      }
    } catch (ReadTimestampCompactedException e) {
      throw new KvException(
          "the requested time is no longer in the cluster's history; run the command"
              + " again with --backups FOLDER",
          e);
    } catch (IOException | UncheckedIOException e) {
      throw new KvException("the undo has failed: " + DiskError.reason(e), e);
    }
  }

  private Undo prepare(
      Moments moments,
      @Nullable ImportedKeys imported,
      RunningMember cluster,
      ReplicatedKv kv,
      UndoRequest asked,
      Path scratch)
      throws IOException {
    State before = moments.before(asked.before(), until != null);
    Comparison comparison =
        new Comparison(
            before,
            imported != null ? before : until == null ? null : moments.after(asked.until()),
            imported,
            State.of(kv, ReadOptions.linearizable()),
            overwrite,
            false,
            Comparison.SESSIONS.contains(asked.prefix()),
            cluster::millis);
    // A repetition must not take newer backups.
    long moment =
        before instanceof BackupState state && asked.before() == MvccStore.LATEST
            ? state.restored().end()
            : asked.before();
    return new Undo(
        Schemas.of(kv),
        new UndoRequest(
            asked.prefix(), moment, asked.until(), overwrite, asked.journal(), asked.source()),
        comparison,
        scratch);
  }

  /* The options that name the backups. None of them is a secret. */
  private List<String> source() {
    if (backups == null) {
      return List.of();
    }
    List<String> words = new ArrayList<>(List.of("--backups", BucketOptions.absolute(backups)));
    words.addAll(
        Advice.given(
            requireNonNull(spec),
            "--temp-dir",
            "--s3-endpoint",
            "--s3-region",
            "--s3-ca",
            "--s3-access-key",
            "--s3-secret-key-file"));
    return words;
  }

  private int run(
      Undo undo, RunningMember cluster, CommandStore store, KeyRange range, CommandEvent event)
      throws IOException {
    Terminal terminal = Terminal.of(spec);
    Preview preview = new Preview(terminal, forms, list ? Long.MAX_VALUE : SHOWN_KEYS);
    undo.plan(preview, !dryRun);
    if (!json) {
      preview.print();
    }
    remarks(undo, preview, cluster).forEach(terminal::say);
    if (dryRun || (preview.changes() == 0 && undo.tables().isEmpty())) {
      terminal.print(json ? preview.json().with("written", 0).toString() : "Nothing was changed.");
      return 0;
    }
    if (!yes && !terminal.isConfirmed()) {
      terminal.print("Nothing was changed.");
      return 1;
    }
    PlanWriter writer;
    try (AuditedRun audit = new AuditedRun(cluster, event, cluster.timestamp(range));
        Progress progress = new Progress("writing", "keys", preview.changes())) {
      writer = new PlanWriter(store, overwrite, cluster::millis, progress);
      write(undo, writer, terminal);
      audit.done(writer.written(), writer.lastCommitTs());
    }
    terminal.print(
        json
            ? preview
                .json()
                .with("written", writer.written())
                .with("changed_meanwhile", writer.raced())
                .toString()
            : (undo.unreverted() == 0 ? "Done: " : "Partly done: ")
                + writer.summary()
                + "."
                + unreverted(undo.unreverted())
                + (writer.raced() == 0
                    ? ""
                    : " "
                        + writer.raced()
                        + " others were written meanwhile, and keep their values."));
    return 0;
  }

  private String unreverted(long rows) {
    if (rows == 0) {
      return "";
    }
    return " "
        + rows
        + (rows == 1 ? " row was" : " rows were")
        + (journal == null ? " written again after --until" : " also written by others")
        + (rows == 1 ? ", and is not reverted" : ", and are not reverted")
        + (journal != null ? "." : "; --overwrite resets " + (rows == 1 ? "it." : "them."));
  }

  private static void write(Undo undo, PlanWriter writer, Terminal terminal) {
    try {
      undo.write(writer, terminal);
    } catch (IOException
        | UncheckedIOException
        | KvException
        | InvalidArgumentException
        | InvalidInputException e) {
      throw new KvException(
          DiskError.reason(e)
              + " ("
              + writer.summary()
              + "; run the command again to continue"
              + (e instanceof ReadTimestampCompactedException ? ", with --backups FOLDER)" : ")"),
          e);
    }
  }

  private List<String> remarks(Undo undo, Preview preview, RunningMember cluster) {
    List<String> remarks = new ArrayList<>();
    if (preview.count(Verdict.KEEP_NEWER) > 0) {
      remarks.add(
          journal != null
              ? "keys that others have written too keep their present values"
              : "newer values stay; "
                  + (until == null ? "--until reverts the writes up to a moment, and " : "")
                  + "--overwrite replaces them all");
    }
    if (preview.count(Verdict.LEFT_OUT) > 0) {
      remarks.add("locks, announced keys and HTTP sessions are left out");
    }
    for (TableUndo each : undo.tables()) {
      Description table = each.table();
      each.remarks(until != null).forEach(remark -> remarks.add(table + " " + remark));
      if (StoredRoutes.groupsOf(cluster.records(), table.keys()).size() > 1) {
        remarks.add(
            table
                + " lies in several groups: a transaction that was committing at that very moment may come back in part");
      }
    }
    return remarks;
  }
}
