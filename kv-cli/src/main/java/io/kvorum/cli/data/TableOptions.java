// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.kvorum.api.CodecException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.text.Terminal;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import io.kvorum.records.internal.tools.Schemas;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The arguments that all commands for one table share. */
public final class TableOptions {

  private static final int SAMPLE_BYTES = 1 << 20;

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();

  @Parameters(index = "0", paramLabel = "TABLE", description = "the name of the table")
  public String name = "";

  @Option(names = "--json", description = "print lines of JSON")
  public boolean json;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  /** The work of a command; returns the exit code. */
  public interface Action {
    int run(RunningMember cluster, Rows table);
  }

  public int run(Action action) {
    return run(OptionalLong.empty(), action);
  }

  /** Connects, and runs an action on the table as it is now, or as it was at a moment. */
  public int run(OptionalLong moment, Action action) {
    try (RunningMember cluster = keySpace.toRunning("kv tables")) {
      Schemas schemas = Schemas.of(cluster.kv());
      if (moment.isPresent()) {
        schemas =
            schemas.with(
                ReadOptions.at(
                    cluster.timestampOf(
                        KeyRange.prefix(name.getBytes(UTF_8)), moment.getAsLong())));
      }
      return action.run(cluster, find(schemas, name));
    } catch (FieldException e) {
      throw new InvalidInputException(Shown.sentence(String.valueOf(e.getMessage())));
    } catch (CodecException e) {
      throw damaged(name, e);
    }
  }

  /** Connects, and runs an action on a table that may lack rows because of a migration. */
  public int runOnAny(ToIntBiFunction<RunningMember, Description> action) {
    try (RunningMember cluster = keySpace.toRunning("kv tables")) {
      return action.applyAsInt(cluster, describe(Schemas.of(cluster.kv()), name));
    }
  }

  /** The table that a user has named. */
  public static Rows find(Schemas schemas, String name) {
    return schemas.rows(describe(schemas, name).name());
  }

  private static Description describe(Schemas schemas, String name) {
    Description found =
        schemas
            .describe(name)
            .orElseThrow(() ->
                new InvalidInputException(
                    "there is no table "
                        + Shown.text(name)
                        + "; list the tables (kv tables list)"));
    if (found.isQueue()) {
      throw new InvalidInputException(name + " is a queue, not a table; use kv queues");
    }
    return found;
  }

  public static KvException damaged(String table, CodecException e) {
    return new KvException(
        Shown.sentence(
            e.getMessage() + "; list the damaged rows " + CommandText.about("tables check", table)),
        e);
  }

  /** Refuses a table whose rows an undo or import is rewriting. */
  public static void checkOpen(Rows table) {
    if (table.description().isClosed()) {
      throw new KvException(
          table.description()
              + " is closed by "
              + table.description().closedBy()
              + ". "
              + table.description().waysToOpen());
    }
  }

  /** Whether rows at either end of a table expire. Its schema does not tell. */
  public static boolean hasExpiringRows(RunningMember cluster, Rows table) {
    for (boolean reverse : List.of(false, true)) {
      try (MvccCursor cursor =
          cluster.kv().openCursor(table.range(), reverse, ReadOptions.linearizable())) {
        for (long bytes = 0;
            bytes < SAMPLE_BYTES && cursor.next();
            bytes += cursor.entry().valueLength() + 1) {
          if (cursor.expireAt() > 0) {
            return true;
          }
        }
      }
    }
    return false;
  }

  public Terminal terminal() {
    return Terminal.of(command);
  }

  /** Prints the consequence of a command, and asks whether to go on. */
  public boolean isConfirmed(String consequence) {
    if (json) {
      throw new InvalidInputException(
          "cannot ask for confirmation in JSON mode: --json needs --yes");
    }
    terminal().print(Shown.sentence(consequence));
    boolean isConfirmed = terminal().isConfirmed();
    if (!isConfirmed) {
      terminal().print("Nothing was changed.");
    }
    return isConfirmed;
  }

  /** Says that a row does not exist, and returns the exit code. */
  public int absent(String key) {
    terminal().say("table " + name + " has no row " + Shown.text(key));
    return 1;
  }

  /** An audit line with the prefix that {@code kv undo} needs. */
  public static CommandEvent event(String action, Rows table) {
    return CommandEvent.of(action)
        .with("prefix", requireNonNull(table.description().keys().start()));
  }

  /** A field's value for a terminal: a string without quotes, and anything else as JSON. */
  public static String shown(@Nullable Object value) {
    return value instanceof String text ? Shown.text(text) : Shown.json(Json.text(value));
  }
}
