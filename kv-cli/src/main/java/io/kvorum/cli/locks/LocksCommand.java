// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.locks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.cli.data.AuditedWrites;
import io.kvorum.cli.data.KeySpace;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.CommandEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kv locks}: lists holders and waiters, and forces a release. */
@Command(
    name = "locks",
    mixinStandardHelpOptions = true,
    description = "Lists the holders and waiters of locks, or forces a release.")
public final class LocksCommand {

  @Spec private @Nullable CommandSpec spec;

  @Command(
      name = "list",
      mixinStandardHelpOptions = true,
      description = "Prints each lock's holders, then its waiters in their order.",
      footer = {"", "A holder is named by its node, or by its candidate in an election."})
  void list(
      @Mixin KeySpaceOptions keySpace,
      @Option(
              names = "--prefix",
              paramLabel = "TEXT",
              defaultValue = "",
              description = "only locks whose name has this prefix")
          String prefix,
      @Option(names = "--since", description = "also print when each lock was acquired")
          boolean since,
      @Option(names = "--process", description = "also print the host and process of each")
          boolean process,
      @Option(names = "--json", description = "print a line of JSON for each") boolean json) {
    String start = name(prefix);
    Terminal terminal = Terminal.of(spec);
    try (KeySpace from = keySpace.toRead()) {
      List<LockClaim> claims = claims(from, LockKeys.ALL, start).withProcesses(from);
      claims.forEach(claim -> terminal.print(json ? claim.line(true) : claim.line(since, process)));
      if (claims.isEmpty()) {
        terminal.say("this group has no such locks");
      }
    }
  }

  @Command(
      name = "release",
      mixinStandardHelpOptions = true,
      description = "Frees a lock by force. Guarded writes of its holder are refused from then on.",
      footer = {"", "Exit code: 0 done, 1 it was free or it failed, 2 the options cannot be used."})
  int release(
      @Mixin KeySpaceOptions keySpace,
      @Parameters(paramLabel = "NAME", description = "the lock, as list prints it") String shown,
      @Option(
              names = "--permit",
              paramLabel = "N",
              description = "only this permit of a semaphore; default: all")
          @Nullable Integer permit) {
    if (permit != null && (permit < 0 || permit >= LockKeys.MOST_PERMITS)) {
      throw new InvalidInputException(
          "--permit is " + permit + "; it must be between 0 and " + (LockKeys.MOST_PERMITS - 1));
    }
    String lock = name(shown);
    Terminal terminal = Terminal.of(spec);
    try (KeySpace store = keySpace.toWrite()) {
      List<LockClaim> holders =
          new ArrayList<>(claims(store, LockKeys.seats(lock), lock).holders());
      holders.removeIf(holder -> permit != null && holder.seat() != permit);
      if (holders.isEmpty()) {
        terminal.say("\"" + Shown.text(lock) + "\" has no such holder in this group");
        return 1;
      }
      List<Mutation> deletes =
          holders.stream()
              .map(holder -> Mutation.delete(new SeatKey(lock, holder.seat()).encode()))
              .toList();
      CommandEvent event =
          CommandEvent.of("release-lock")
              .with("lock", lock)
              .with("holders", String.join(",", holders.stream().map(LockClaim::holder).toList()));
      var _ = AuditedWrites.audited(store, event, deletes);
      holders.forEach(holder -> terminal.print("released: " + holder.line(false)));
      return 0;
    }
  }

  private static String name(String shown) {
    try {
      return new String(Shown.read(shown), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException("invalid lock name: " + e.getMessage());
    }
  }

  private static LockClaims claims(KeySpace from, KeyRange keys, String prefix) {
    LockClaims claims = new LockClaims(prefix);
    from.forEach(keys, false, claims);
    return claims;
  }
}
