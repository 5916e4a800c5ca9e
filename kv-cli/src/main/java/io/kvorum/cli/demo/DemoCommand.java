// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.demo;

import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.cli.entries.EntryFile;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.entries.UnicodeNames;
import io.kvorum.cli.folder.Cleanup;
import io.kvorum.cli.folder.RunFolder;
import io.kvorum.cli.replica.LogFile;
import io.kvorum.cli.text.Terminal;
import io.kvorum.store.SyncModes;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv demo}: options, warnings, and clean-up. */
@Command(
    name = "demo",
    mixinStandardHelpOptions = true,
    description = {
      "Runs a demo cluster on this machine that survives the loss of its leader.",
      "It loads about 150,000 entries while a replica joins, the leader is killed, and the first"
          + " replica is removed. At the end, every replica must have every acknowledged write.",
      "Exit code: 0 when nothing is lost and all replicas are equal, 1 when not, 2 for a bad"
          + " option or file."
    })
public final class DemoCommand implements Callable<Integer> {

  private static final int MAX_REPLICAS = 7;
  private static final int MAX_GROUPS = 16;

  /** The result of a run. */
  private record Found(List<String> lines, boolean isGood) {}

  @Option(
      names = "--sync-mode",
      paramLabel = "MODE",
      description = {
        "The sync mode: sync, nosync or nowal. Default: the environment variable"
            + " FSM_SYNC_MODE, else sync."
      })
  private @Nullable SyncMode syncMode;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "1, 3, 5 or 7 replicas; with 1 nothing is killed. Default: 3.")
  private int replicas = 3;

  @Option(
      names = "--groups",
      paramLabel = "N",
      defaultValue = "1",
      description = {
        "Shard the store over this many Raft groups, up to 16. Half way through a replica is killed,"
            + " and the keys of one group move to another. Default: 1."
      })
  private int groups = 1;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = {
        "Load this file instead of the names of all Unicode characters: one entry a line,"
            + " key<TAB>value, or a value alone under the number of its line."
      })
  private @Nullable Path file;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = {
        "Keep data and logs in this folder, which must be new or empty, and leave them there."
            + " Default: a temporary folder that is deleted at the end."
      })
  private @Nullable Path dir;

  @Option(
      names = "--console",
      description = "Instead, keep a cluster running under load, and serve kv console for it.")
  private boolean console;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    if (replicas < 1 || replicas > MAX_REPLICAS || replicas % 2 == 0) {
      throw new InvalidInputException(
          "--replicas is "
              + replicas
              + "; it must be 1, 3, 5 or 7 (an even number tolerates no more failures than"
              + " the odd one below it)");
    }
    if (groups < 1 || groups > MAX_GROUPS) {
      throw new InvalidInputException(
          "--groups is " + groups + "; it must be between 1 and " + MAX_GROUPS);
    }
    if (console && (groups > 1 || file != null)) {
      throw new InvalidInputException("--console cannot be combined with --groups or --file");
    }
    List<KeyValue> entries = file == null ? UnicodeNames.all() : EntryFile.read(file);
    StoreOptions options = StoreOptions.defaults();
    // Resolved here, before the log goes to a file, so that the user sees the warning about a bad
    // value, once, and all replicas run in the same mode.
    SyncMode mode =
        SyncModes.resolve(syncMode == null ? options : options.withFsmSyncMode(syncMode));
    RunFolder folder = RunFolder.open(dir, "kvorum-demo-");
    if (console) {
      LogFile.open(folder.path().resolve("demo.log"));
      try (Cleanup cleanup = Cleanup.ofFolder(folder)) {
        ConsoleDemo.run(folder.path(), replicas, mode, Terminal.of(spec));
      } finally {
        LogFile.close();
      }
      return 0;
    }
    Found report = run(entries, folder, mode);
    report.lines().forEach(line -> spec().commandLine().getOut().println(line));
    spec().commandLine().getOut().flush();
    if (!folder.temporary()) {
      System.err.println("data and logs are in " + folder.path());
    }
    return report.isGood() ? 0 : 1;
  }

  private Found run(List<KeyValue> entries, RunFolder folder, SyncMode mode) {
    Cleanup cleanup = Cleanup.of(folder);
    LogFile.open(folder.path().resolve("n1.log"));
    boolean good = false;
    long startedAt = System.nanoTime();
    try (Progress progress = Progress.open(entries.size())) {
      progress.say(
          "starting "
              + replicas
              + (replicas == 1 ? " replica in " : " replicas in ")
              + folder.path());
      try (Group group = Group.start(replicas, folder.path(), mode)) {
        Found found = run(group, folder.path(), mode, progress, entries, startedAt);
        good = found.isGood();
        return found;
      }
    } finally {
      LogFile.close();
      if (!good) {
        System.err.println("data and logs are kept in " + folder.path());
        cleanup.keepFolder();
      }
      cleanup.close();
    }
  }

  private Found run(
      Group replicas,
      Path folder,
      SyncMode mode,
      Progress progress,
      List<KeyValue> entries,
      long startedAt) {
    if (groups == 1) {
      DemoReport report = new DemoRun(replicas, folder, mode, progress).run(entries, startedAt);
      return new Found(report.lines(), report.isGood());
    }
    ShardedRun.Report report =
        new ShardedRun(replicas, groups, folder, progress).run(entries, startedAt);
    return new Found(report.lines(), report.lost() == 0);
  }

  private CommandSpec spec() {
    if (spec == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    return spec;
  }
}
