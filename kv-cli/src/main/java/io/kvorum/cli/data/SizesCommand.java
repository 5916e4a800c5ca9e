// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.JsonObject;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.PrefixSize;
import io.kvorum.raft.internal.tools.Wording;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv sizes}: keys and bytes by prefix. */
@Command(
    name = "sizes",
    mixinStandardHelpOptions = true,
    description = "Prints keys and bytes by prefix, the largest first, without a full scan.",
    footer = {
      "",
      "A prefix ends with the next / or :, or where many keys begin to differ; a * follows it."
          + " Bytes are those of live keys and values, before compression. A ~ marks an estimate"
          + " from samples."
    })
public final class SizesCommand implements Callable<Integer> {

  static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Mixin private AddressOption at = new AddressOption();

  @Mixin private GroupOption group = new GroupOption();

  @Option(names = "--sharded", description = "use the whole sharded store")
  private boolean sharded;

  @Mixin private TlsFiles tls = new TlsFiles();

  @Mixin private TimeoutOption timeout = new TimeoutOption();

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description = "split this prefix further; written as it is printed, without the *")
  private String prefix = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "print at most this many prefixes (default: ${DEFAULT-VALUE})")
  private int limit = 100;

  @Option(names = "--json", description = "print each prefix as JSON, on a line of its own")
  private boolean json;

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    if (limit < 1) {
      throw new InvalidInputException("--limit is " + limit + "; it must be positive");
    } else if (sharded && group.name() != null) {
      throw new InvalidInputException(
          "--sharded covers all groups, so it cannot be combined with --group");
    }
    byte[] start = start();
    List<PrefixSize> sizes;
    try (AdminClient cluster =
        tls.connector().admin(at.addresses(), timeout.or(TIMEOUT), group.name())) {
      sizes = cluster.sizes(start, sharded);
    }
    Terminal terminal = Terminal.of(spec);
    if (!json) {
      terminal.print(columns("keys", "bytes", "prefix"));
    }
    sizes.stream()
        .sorted(Comparator.comparingLong(PrefixSize::bytes).reversed())
        .limit(limit)
        .forEach(size -> terminal.print(json ? json(size) : line(size, name(size))));
    if (!json) {
      PrefixSize none = new PrefixSize(start, false, 0, 0, false);
      terminal.print(line(sizes.stream().reduce(none, PrefixSize::plus), "(all)"));
    }
    if (sizes.size() > limit) {
      terminal.say("there are more; see --limit");
    }
    return 0;
  }

  private byte[] start() {
    try {
      return Shown.read(prefix);
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException("--prefix: " + e.getMessage());
    }
  }

  private static String name(PrefixSize size) {
    return Shown.bytes(size.prefix()) + (size.isKey() ? "" : "*");
  }

  private static String line(PrefixSize size, String name) {
    String about = size.isEstimate() ? "~" : "";
    return columns(about + Wording.count(size.keys()), about + Wording.bytes(size.bytes()), name);
  }

  private static String columns(String keys, String bytes, String name) {
    return String.format(Locale.ROOT, "%14s %10s  %s", keys, bytes, name);
  }

  private static String json(PrefixSize size) {
    return new JsonObject()
        .with(size.isKey() ? "key" : "prefix", Shown.bytes(size.prefix()))
        .with("keys", size.keys())
        .with("bytes", size.bytes())
        .with("estimate", size.isEstimate())
        .toString();
  }
}
