// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.groups;

import io.kvorum.api.KeyRange;
import io.kvorum.api.RoutedRange;
import io.kvorum.cli.data.Forms;
import io.kvorum.cli.data.RangeOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.member.MemberOptions;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.Wording;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv groups}: which group holds which keys, and moving them. */
@Command(
    name = "groups",
    mixinStandardHelpOptions = true,
    description = "Shards the store, and shows or changes which group holds which keys.",
    footer = {"", "Reads and writes go on while keys move."})
public final class GroupsCommand {

  private static final byte[] FIRST_KEY = {};

  /** {@code kv groups list}: a line for each range, in the order of the keys. */
  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      description = "Prints a line for each range: its first key, its group, and who leads it.")
  int list(@Mixin MemberOptions nodes, @Mixin Forms forms) {
    Terminal terminal = Terminal.of(spec);
    return with(
        nodes,
        routes -> {
          AdminClient.Ranges shown = routes.ranges();
          for (RoutedRange range : shown.ranges()) {
            byte[] start = start(range.keys());
            terminal.print(
                (start.length == 0 ? "(the first key)" : Forms.shown(forms.keys(), start))
                    + '\t'
                    + range.group()
                    + '\t'
                    + range.leader().orElse("(no leader)"));
          }
          if (shown.ranges().isEmpty()) {
            terminal.say("no routes are defined: the groups are used alone");
          }
          if (!shown.underWay().isEmpty()) {
            terminal.say(shown.underWay());
          }
        });
  }

  /** {@code kv groups spread}. */
  @Command(
      name = "spread",
      mixinStandardHelpOptions = true,
      description = "Enables sharding, so that keys can move from the first group to others.",
      footer = {"", "This cannot be undone."})
  int spread(@Mixin MemberOptions nodes) {
    return with(nodes, AdminClient::spread);
  }

  /** {@code kv groups create}. */
  @Command(
      name = "create",
      mixinStandardHelpOptions = true,
      description = "Creates a group on nodes that the cluster chooses.")
  int create(
      @Parameters(paramLabel = "GROUP", description = "its name") String group,
      @Mixin MemberOptions nodes) {
    return with(nodes, routes -> routes.create(group));
  }

  /** {@code kv groups retire}. */
  @Command(
      name = "retire",
      mixinStandardHelpOptions = true,
      description = "Deletes a group that no longer holds keys, on all nodes.",
      footer = {"", "The group need not have a majority. Its name cannot be used again."})
  int retire(
      @Parameters(paramLabel = "GROUP", description = "its name") String group,
      @Mixin MemberOptions nodes) {
    return with(nodes, routes -> routes.retire(group));
  }

  /** {@code kv groups restore}. */
  @Command(
      name = "restore",
      mixinStandardHelpOptions = true,
      description = "Restores a group that has lost its majority onto the node given by --at.",
      footer = {
        "",
        "Later writes to the group are lost. If a replica is left, kv recover --group usually loses less."
      })
  int restore(
      @Parameters(paramLabel = "GROUP", description = "its name") String group,
      @Parameters(
              paramLabel = "BACKUP",
              description = "a folder of backups on the host of that node, or its s3:// folder")
          String backup,
      @Mixin MemberOptions nodes) {
    return with(
        nodes,
        routes ->
            Terminal.of(spec)
                .print(
                    "restored group "
                        + group
                        + " up to "
                        + Wording.commit(routes.restore(group, backup))));
  }

  /** {@code kv groups join}. */
  @Command(
      name = "join",
      mixinStandardHelpOptions = true,
      description = "Adds the node given by --at to an existing group.")
  int join(
      @Parameters(paramLabel = "GROUP", description = "its name") String group,
      @Mixin MemberOptions nodes) {
    return with(nodes, routes -> routes.join(group));
  }

  /** {@code kv groups move}. */
  @Command(
      name = "move",
      mixinStandardHelpOptions = true,
      description = "Moves a range of keys to a group, and waits until it is there.")
  int move(
      @Parameters(paramLabel = "GROUP", description = "the group that gets the keys") String group,
      @Mixin RangeOptions range,
      @Mixin MemberOptions nodes,
      @Mixin Forms forms) {
    KeyRange keys = range.range(forms);
    return with(nodes, routes -> routes.move(keys, group));
  }

  /** {@code kv groups split}. */
  @Command(
      name = "split",
      mixinStandardHelpOptions = true,
      description = "Splits the range that holds a key: a new one begins at the key.")
  int split(
      @Parameters(paramLabel = "KEY", description = "the first key of the new range") String key,
      @Parameters(
              paramLabel = "GROUP",
              arity = "0..1",
              description = "the group that gets it. Default: it stays where it is")
          @Nullable String group,
      @Mixin MemberOptions nodes,
      @Mixin Forms forms) {
    byte[] start = forms.key(key);
    return with(
        nodes,
        routes -> {
          RoutedRange range = at(routes, each -> each.contains(start));
          if (group == null || group.equals(range.group())) {
            routes.split(start);
          } else {
            routes.move(KeyRange.of(start, range.keys().end()), group);
          }
        });
  }

  /** {@code kv groups merge}. */
  @Command(
      name = "merge",
      mixinStandardHelpOptions = true,
      description = "Joins two ranges: the one that begins at a key goes to the group before it.")
  int merge(
      @Parameters(paramLabel = "KEY", description = "the first key of a range, as list prints it")
          String key,
      @Mixin MemberOptions nodes,
      @Mixin Forms forms) {
    byte[] start = forms.key(key);
    return with(
        nodes,
        routes -> {
          KeyRange range = at(routes, each -> Arrays.equals(start(each), start)).keys();
          RoutedRange before = at(routes, each -> Arrays.equals(each.end(), start));
          routes.move(range, before.group());
        });
  }

  /** {@code kv groups balance}. */
  @Command(
      name = "balance",
      mixinStandardHelpOptions = true,
      description = "Balances leaders across nodes, and keys across groups.")
  int balance(@Mixin MemberOptions nodes) {
    return with(nodes, AdminClient::balance);
  }

  @Spec private @Nullable CommandSpec spec;

  private static RoutedRange at(AdminClient routes, Function<KeyRange, Boolean> wanted) {
    List<RoutedRange> ranges = routes.ranges().ranges();
    return ranges.stream()
        .filter(range -> wanted.apply(range.keys()))
        .findFirst()
        .orElseThrow(() ->
            new InvalidInputException(
                "no range begins or ends at the given key; see 'kv groups list'"));
  }

  private static byte[] start(KeyRange keys) {
    byte[] start = keys.start();
    return start == null ? FIRST_KEY : start;
  }

  private static int with(MemberOptions nodes, Consumer<AdminClient> work) {
    try (AdminClient running = nodes.connect()) {
      work.accept(running);
    }
    return 0;
  }
}
