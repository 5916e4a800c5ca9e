// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.recover;

import io.kvorum.api.LogPosition;
import io.kvorum.cli.backup.BucketOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code kv recover}: warns which data may be lost, asks for confirmation, and makes a replica the
 * first of a new group.
 */
@Command(
    name = "recover",
    mixinStandardHelpOptions = true,
    description = {
      "Recovers a group that has permanently lost its majority.",
      "The replica in DIR, which must not run, becomes the first member of a new cluster.",
      "With --group it becomes the only member of that additional group, and the cluster stays."
    },
    footer = {
      "",
      "Look at all replicas that are left first: answer no, and take the one with the highest log"
          + " position.",
      "Exit code: 0 done, 1 not done, 2 it cannot be done."
    })
public final class RecoverCommand implements Callable<Integer> {

  private static final int DONE = 0;
  private static final int NOT_DONE = 1;
  private static final Pattern NUMBERED = Pattern.compile("(.*)-([0-9]{1,9})");

  @Parameters(paramLabel = "DIR", description = "data directory of a replica that is left")
  private Path dir = Path.of("");

  @Option(
      names = "--members",
      split = ",",
      paramLabel = "ID=HOST:PORT",
      description =
          "the members that the new group is to have, this one among them (default: those of the"
              + " old one)")
  private Map<String, String> members = new TreeMap<>();

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "name of the new cluster (default: the old one with a number)")
  private @Nullable String cluster;

  @Option(
      names = "--values-from",
      paramLabel = "DIR",
      description =
          "a data directory or a folder of backups with large values that this replica"
              + " lacks; may be repeated")
  private List<Path> valuesFrom = new ArrayList<>();

  @Option(
      names = "--backups",
      paramLabel = "FOLDER",
      description = "the cluster's backups; says whether they are newer than this replica")
  private @Nullable String backups;

  @Mixin private BucketOptions bucket = new BucketOptions();

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "an additional group (default: the first one, with all others of the node)")
  private @Nullable String group;

  @Option(names = "--yes", description = "do not ask")
  private boolean yes;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    CommandSpec command = spec;
    if (command == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    PrintWriter out = command.commandLine().getOut();
    for (Path source : valuesFrom) {
      if (!Files.isDirectory(source)) {
        throw new InvalidInputException("--values-from: there is no directory " + source);
      }
    }
    if (group != null) {
      if (cluster != null || !members.isEmpty()) {
        throw new ParameterException(
            command.commandLine(),
            "--group recovers one group within the existing cluster, so it cannot be"
                + " combined with --cluster or --members");
      }
      return recoverGroup(out, group);
    }
    try (Recovery recovery = Recovery.open(dir)) {
      String replica = recovery.replica();
      Map<String, String> wanted = new TreeMap<>(members.isEmpty() ? recovery.members() : members);
      String address = wanted.remove(replica);
      if (address == null) {
        throw new ParameterException(
            command.commandLine(),
            dir
                + " is the directory of replica "
                + replica
                + ", which is missing from --members; add that replica to --members");
      }
      String name = cluster != null ? cluster : next(recovery.cluster());
      out.printf(
          Locale.ROOT,
          """
          %s holds replica %s of cluster %s.
          Its log ends at entry %d of term %d. The newest write that it has applied is of %s.
          What the group has acknowledged later is lost, unless another replica has it.
          This replica becomes the only member of the new cluster %s.
          The other old members cannot come back to it with their data.
          """,
          dir,
          replica,
          recovery.cluster(),
          recovery.last().index(),
          recovery.last().term(),
          recovery.written(),
          name);
      tellIncomplete(out, recovery.completeValues(valuesFrom));
      tellGroups(out, recovery.groups());
      recovery.missingGroups().forEach(missing -> tellMissing(out, missing));
      tellBackups(out, recovery);
      if (!mayGoOn(out)) {
        return NOT_DONE;
      }
      recovery.begin(name, address);
      tellWhatIsNext(out, replica, address, name, wanted);
      return DONE;
    }
  }

  private int recoverGroup(PrintWriter out, String name) {
    if (!Files.isDirectory(dir.resolve("groups").resolve(name))) {
      throw new InvalidInputException("--group: " + dir + " holds no replica of group " + name);
    }
    try (Recovery recovery = Recovery.open(dir, name)) {
      out.printf(
          Locale.ROOT,
          """
          %s holds replica %s of group %s in cluster %s.
          Its log ends at entry %d of term %d. The newest write that it has applied is of %s.
          What the group has acknowledged later is lost, unless another replica has it.
          This replica becomes the only member of the group. The other old members must not come back with their data.
          """,
          dir,
          recovery.replica(),
          name,
          recovery.cluster(),
          recovery.last().index(),
          recovery.last().term(),
          recovery.written());
      tellIncomplete(out, recovery.completeValues(valuesFrom));
      tellBackups(out, recovery);
      if (!mayGoOn(out)) {
        return NOT_DONE;
      }
      recovery.begin();
      out.printf(
          Locale.ROOT,
          "Done. If the group has no routes, delete groups/%s in the"
              + " data directories of the other nodes, while they are stopped.%n"
              + "Start %s as before. Without placement, call groups().join(\"%s\") on each node that is to be a member.%n",
          name,
          recovery.replica(),
          name);
      out.flush();
      return DONE;
    }
  }

  private void tellBackups(PrintWriter out, Recovery recovery) {
    BackupComparison comparison = new BackupComparison(out, dir, group, recovery);
    List<Path> named = valuesFrom.stream().filter(BackupFolder::holdsBackups).toList();
    named.forEach(comparison::tell);
    if (backups != null) {
      int _ =
          bucket.in(
              backups,
              folder -> {
                comparison.tell(folder);
                return DONE;
              });
    } else if (named.isEmpty()) {
      out.println(
          "Backups may be newer than this replica. If you keep any, compare them with --backups FOLDER.");
    }
  }

  private void tellGroups(PrintWriter out, Map<String, LogPosition> ends) {
    ends.forEach((name, last) ->
        out.printf(
            Locale.ROOT,
            "Group %s goes on with this node alone. Its log ends at entry %d of term %d.%n",
            name,
            last.index(),
            last.term()));
    try {
      for (Path folder : DurableFiles.list(dir.resolve("groups"))) {
        if (!ends.containsKey(String.valueOf(folder.getFileName()))) {
          out.println("The group in " + folder + " does not go on: restore it from a backup.");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void tellMissing(PrintWriter out, String name) {
    out.printf(
        Locale.ROOT,
        "Group %s holds keys of the store, and has no replica here. Copy groups/%s from another"
            + " node's directory into %s first. Otherwise its keys cannot be used until you run kv"
            + " groups restore.%n",
        name,
        name,
        dir);
  }

  private boolean mayGoOn(PrintWriter out) {
    if (yes || Terminal.of(spec).isConfirmed()) {
      return true;
    }
    out.println(valuesFrom.isEmpty() ? "Nothing was changed." : "Only large values were copied.");
    out.flush();
    return false;
  }

  private static void tellIncomplete(PrintWriter out, List<byte[]> keys) {
    if (!keys.isEmpty()) {
      out.println(
          "This replica lacks bytes of the large values of these keys. They are lost, unless"
              + " --values-from names another replica's directory or a backup that has them:");
      keys.forEach(key -> out.println("  " + Shown.bytes(key)));
    }
  }

  private static void tellWhatIsNext(
      PrintWriter out, String replica, String address, String name, Map<String, String> others) {
    out.printf(
        Locale.ROOT,
        "Done. Start %s with peer(\"%s\", \"%s\") and cluster(\"%s\"), without group(...).%n",
        replica,
        replica,
        address,
        name);
    out.printf(
        Locale.ROOT,
        "With seeds(...) and replicas(...), only give all nodes the new cluster name, %s."
            + " Start %s first, then the others on empty directories.%n",
        name,
        replica);
    out.println("Without replicas(...):");
    others.forEach((id, where) ->
        out.printf(
            Locale.ROOT,
            "Then start %s on an empty directory with peer(\"%s\", \"%s\"), cluster(\"%s\") and"
                + " seeds(\"%s\").%n",
            id,
            id,
            where,
            name,
            address));
    out.flush();
  }

  /* kvorum, kvorum-2, kvorum-3 */
  private static String next(String cluster) {
    Matcher numbered = NUMBERED.matcher(cluster);
    return numbered.matches()
        ? numbered.group(1) + "-" + (Long.parseLong(numbered.group(2)) + 1)
        : cluster + "-2";
  }
}
