// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.StoreOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.PrefixSize;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that select which keys a command works on. */
public final class KeySpaceOptions {

  @Option(
      names = "--at",
      paramLabel = "HOST:PORT",
      split = ",",
      description = "where members of a running group listen; the first that answers is used")
  private List<String> addresses = List.of();

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "data directory of a replica that is not running; not for tables, queues or undo")
  private @Nullable Path dir;

  @Mixin private GroupOption group = new GroupOption();

  @Option(names = "--sharded", description = "use the whole sharded store")
  private boolean sharded;

  @Mixin private TlsFiles tls = new TlsFiles();

  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  /** Opens the key space for reading. */
  public KeySpace toRead() {
    Path stopped = stopped();
    return stopped == null ? running() : StoppedStore.toRead(stopped, Terminal.of(command)::say);
  }

  /** Opens the key space for reading and writing. */
  public KeySpace toWrite() {
    Path stopped = stopped();
    return stopped == null ? running() : GroupOfOne.start(stopped, Terminal.of(command)::say);
  }

  /**
   * The longest value that can be written. Refuses a key space that cannot be reached, before long
   * work is done for it.
   */
  public int maxValueBytes() {
    if (stopped() != null) {
      return StoreOptions.DEFAULT_MAX_VALUE_BYTES;
    }
    try (RunningMember member = running()) {
      return member.maxValueBytes();
    }
  }

  /**
   * Connects to a running cluster.
   *
   * @param need names the option or command that cannot work on a directory
   */
  public RunningMember toRunning(String need) {
    if (dir != null || addresses.isEmpty()) {
      throw new InvalidInputException(need + " needs a running cluster: use --at HOST:PORT");
    }
    var _ = stopped(); // checks the other options
    return running();
  }

  /**
   * Has the running cluster estimate the keys and bytes below each prefix, as {@code kv sizes}
   * does.
   */
  public List<PrefixSize> sizes(List<byte[]> prefixes) {
    try (AdminClient cluster = admin()) {
      return prefixes.stream()
          .map(prefix ->
              cluster.sizes(prefix, sharded).stream()
                  .reduce(new PrefixSize(prefix, false, 0, 0, false), PrefixSize::plus))
          .toList();
    }
  }

  public TimeoutOption timeout() {
    return timeout;
  }

  /** The lines of {@code kv sizes} for one prefix. */
  public List<PrefixSize> sizesBelow(byte[] prefix) {
    try (AdminClient cluster = admin()) {
      return cluster.sizes(prefix, sharded);
    }
  }

  private AdminClient admin() {
    return tls.connector().admin(addresses, timeout.or(SizesCommand.TIMEOUT), group.name());
  }

  private RunningMember running() {
    return sharded
        ? RunningMember.reachSharded(addresses, tls.connector(), timeout.value())
        : RunningMember.reach(addresses, tls.connector(), timeout.value(), group.name());
  }

  /* Null if the group runs. */
  private @Nullable Path stopped() {
    if ((dir == null) == addresses.isEmpty()) {
      throw new InvalidInputException(
          "specify the store: --at HOST:PORT for a running group, or --dir DIR for a"
              + " replica that is not running");
    }
    if (sharded && (dir != null || group.name() != null)) {
      throw new InvalidInputException(
          "--sharded is for all groups of a running cluster: use it with --at, and without --group");
    } else if (dir != null && !Files.isDirectory(dir)) {
      throw new InvalidInputException("there is no directory " + dir);
    } else if (dir != null && group.name() != null) {
      throw new InvalidInputException(
          "--group needs a running cluster; to read the group offline, use --dir "
              + dir.resolve("groups").resolve(group.name()));
    }
    return dir;
  }

  /** An option that was given. */
  public record Argument(String name, String value) {}

  /** The options that were given, to be given to other commands. */
  public List<Argument> arguments() {
    Path stopped = stopped();
    if (stopped != null) {
      return List.of(new Argument("--dir", stopped.toString()));
    }
    List<Argument> given = new ArrayList<>(tls.arguments());
    given.addAll(timeout.arguments());
    given.add(new Argument("--at", String.join(",", addresses)));
    if (group.name() != null) {
      given.add(new Argument("--group", group.name()));
    }
    if (sharded) {
      given.add(new Argument("--sharded", "true"));
    }
    return given;
  }
}
