// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.SyncMode;
import io.kvorum.cli.backup.BackupCommand;
import io.kvorum.cli.backup.BackupsCommand;
import io.kvorum.cli.backup.RestoreCommand;
import io.kvorum.cli.chaos.ChaosCommand;
import io.kvorum.cli.check.CheckCommand;
import io.kvorum.cli.console.ConsoleCommand;
import io.kvorum.cli.data.DeleteCommand;
import io.kvorum.cli.data.EraseCommand;
import io.kvorum.cli.data.GetCommand;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.data.PutCommand;
import io.kvorum.cli.data.ScanCommand;
import io.kvorum.cli.data.SizesCommand;
import io.kvorum.cli.data.StatusCommand;
import io.kvorum.cli.demo.DemoCommand;
import io.kvorum.cli.demo.DemoFailedException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.groups.GroupsCommand;
import io.kvorum.cli.large.MoveLargeCommand;
import io.kvorum.cli.locks.LocksCommand;
import io.kvorum.cli.member.AddCommand;
import io.kvorum.cli.member.DrainCommand;
import io.kvorum.cli.member.InitCommand;
import io.kvorum.cli.member.MembersCommand;
import io.kvorum.cli.member.PlacementCommand;
import io.kvorum.cli.member.RaiseLevelCommand;
import io.kvorum.cli.member.RemoveCommand;
import io.kvorum.cli.member.ReplaceCommand;
import io.kvorum.cli.queues.QueuesCommand;
import io.kvorum.cli.recover.RecoverCommand;
import io.kvorum.cli.replica.ForwardingHandler;
import io.kvorum.cli.replica.ReplicaCommand;
import io.kvorum.cli.shell.ShellCommand;
import io.kvorum.cli.tables.TablesCommand;
import io.kvorum.cli.text.OutputFailedException;
import io.kvorum.cli.text.StandardOutput;
import io.kvorum.cli.text.Terminal;
import io.kvorum.cli.transfer.entries.ExportCommand;
import io.kvorum.cli.transfer.entries.ImportCommand;
import io.kvorum.cli.undo.UndoCommand;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.io.PrintWriter;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** The root of the {@code kv} command; the package documentation explains its exit codes. */
@Command(
    name = "kv",
    mixinStandardHelpOptions = true,
    resourceBundle = "io.kvorum.cli.build",
    version = "kv ${bundle:kvorum.version}",
    description = "An embedded, Raft-replicated, multi-version key-value library.",
    subcommands = {
      DemoCommand.class,
      ChaosCommand.class,
      CheckCommand.class,
      InitCommand.class,
      MembersCommand.class,
      AddCommand.class,
      RemoveCommand.class,
      ReplaceCommand.class,
      DrainCommand.class,
      PlacementCommand.class,
      RaiseLevelCommand.class,
      GroupsCommand.class,
      RecoverCommand.class,
      GetCommand.class,
      ScanCommand.class,
      PutCommand.class,
      DeleteCommand.class,
      TablesCommand.class,
      QueuesCommand.class,
      ExportCommand.class,
      ImportCommand.class,
      BackupCommand.class,
      BackupsCommand.class,
      RestoreCommand.class,
      UndoCommand.class,
      EraseCommand.class,
      MoveLargeCommand.class,
      LocksCommand.class,
      StatusCommand.class,
      SizesCommand.class,
      ConsoleCommand.class,
      ShellCommand.class,
      ReplicaCommand.class
    },
    footer = {"", "In a source tree, kv bench runs the benchmarks; see kv bench --help."})
public final class Kv implements Runnable {

  private static final int DONE = 0;
  private static final int FAILED = 1;
  private static final int BAD_INPUT = 2;

  @Spec private @Nullable CommandSpec spec;

  private Kv() {}

  /** Runs the command and ends the JVM with its exit code. */
  public static void main(String[] arguments) {
    ForwardingHandler.install();
    StandardOutput out = new StandardOutput();
    CommandLine commandLine =
        commandLine(arguments)
            .setOut(Terminal.writer(out, "stdout.encoding"))
            .setErr(Terminal.writer(System.err, "stderr.encoding"));
    int code = commandLine.execute(arguments);
    OutputFailedException missing = out.failure(); // a PrintWriter throws nothing itself
    System.exit(missing == null ? code : Math.max(code, failed(missing, commandLine.getErr())));
  }

  static CommandLine commandLine(String... arguments) {
    return commands(arguments.length == 0 ? "" : arguments[0])
        .registerConverter(SyncMode.class, Kv::syncMode)
        .setExpandAtFiles(false) // keys and values may begin with @
        .setPosixClusteredShortOptionsAllowed(false) // or -Verbose would be -V and more
        .setExecutionStrategy(Kv::execute)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(Kv::badOption)
        .setExecutionExceptionHandler(
            (e, commandLine, parsed) -> failed(e, Terminal.of(commandLine.getCommandSpec())));
  }

  /**
   * Only the named command, or all if there is none of that name. Reading the options of all takes
   * longer than a short command itself.
   */
  private static CommandLine commands(String name) {
    Command root = Kv.class.getAnnotation(Command.class);
    return Stream.of(root.subcommands())
        .filter(type -> type.getAnnotation(Command.class).name().equals(name))
        .filter(type -> type != ShellCommand.class) // it runs the others
        .findAny()
        .map(type -> new CommandLine(CommandSpec.create().name(root.name())).addSubcommand(type))
        .orElseGet(() -> new CommandLine(new Kv()));
  }

  @Override
  public void run() {
    throw new ParameterException(spec().commandLine(), "no command was given; name a command");
  }

  private static SyncMode syncMode(String text) {
    return SyncMode.parseStrict(text)
        .orElseThrow(() ->
            new TypeConversionException(
                "\"" + text + "\" is not a sync mode; use one of sync, nosync or nowal"));
  }

  private CommandSpec spec() {
    if (spec == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    return spec;
  }

  private static boolean selectsKeys(CommandSpec spec) {
    return spec.userObject() instanceof KeySpaceOptions
        || spec.mixins().values().stream().anyMatch(Kv::selectsKeys);
  }

  /* A key or value like -h must not turn a write into a help text with exit code 0. */
  private static int execute(ParseResult parsed) {
    ParseResult command = parsed.subcommand();
    if (command != null && command.hasSubcommand()) {
      // Options of the parent would be ignored, and a write could go to another group.
      if (selectsKeys(command.commandSpec()) && !command.matchedOptions().isEmpty()) {
        throw new ParameterException(
            command.subcommand().commandSpec().commandLine(),
            "misplaced option: put the options after " + command.subcommand().commandSpec().name());
      }
      command = command.subcommand();
    }
    if (command != null
        && takesData(command.commandSpec())
        && !command.matchedPositionals().isEmpty()
        && (command.isUsageHelpRequested() || command.isVersionHelpRequested())
        && !parsed.originalArgs().contains("--help")) {
      throw new ParameterException(
          command.commandSpec().commandLine(),
          "nothing was done, because an argument was read as the help or version option"
              + " (-h or -V)");
    }
    return new RunLast().execute(parsed);
  }

  private static boolean takesData(CommandSpec command) {
    Object own = command.userObject();
    return own instanceof PutCommand
        || own instanceof DeleteCommand
        || own instanceof GetCommand
        || TablesCommand.takesData(own);
  }

  private static int badOption(ParameterException e, String[] arguments) {
    CommandSpec command = e.getCommandLine().getCommandSpec();
    String hint =
        takesData(command) && Stream.of(arguments).anyMatch(each -> mayBeData(each, command))
            ? "; a key or value that begins with - must come after --"
            : "";
    say(
        e.getCommandLine().getErr(),
        e.getMessage() + hint + " (see " + command.qualifiedName() + " --help)");
    return BAD_INPUT;
  }

  private static boolean mayBeData(String argument, CommandSpec command) {
    OptionSpec option = command.optionsMap().get(argument.split("=", 2)[0]);
    return argument.startsWith("-")
        && (option == null || option.usageHelp() || option.versionHelp());
  }

  private static int failed(OutputFailedException e, PrintWriter err) {
    if (e.isReaderGone()) {
      return DONE; // the reader has read all that it wanted
    }
    say(err, e.getMessage());
    return FAILED;
  }

  private static int failed(Exception e, Terminal terminal) throws Exception {
    if (e instanceof OutputFailedException output) {
      return failed(output, terminal.err());
    }
    if (e instanceof InvalidInputException) {
      terminal.say(String.valueOf(e.getMessage()));
      return BAD_INPUT;
    }
    if (e instanceof DemoFailedException
        || e instanceof ReplicaProcessException
        || e instanceof KvException
        || e instanceof InvalidArgumentException) {
      terminal.say(String.valueOf(e.getMessage()));
      return FAILED;
    }
    throw e; // a bug: picocli prints its stack trace
  }

  private static void say(PrintWriter err, @Nullable String message) {
    err.println("kv: " + message);
    err.flush();
  }
}
