// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.shell;

import static org.jline.terminal.Terminal.TYPE_DUMB;

import io.kvorum.api.KvException;
import io.kvorum.cli.data.GetCommand;
import io.kvorum.cli.data.KeySpaceOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.StandardInput;
import io.kvorum.cli.text.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kv shell}. */
@Command(
    name = "shell",
    mixinStandardHelpOptions = true,
    description = "Starts an interactive shell with history and completion.",
    footer = {
      "",
      "Type get, scan, put, delete and so on without the options given here. Tab completes; help"
          + " lists the commands; exit or Ctrl-D ends. An argument with spaces stands between"
          + " quotes. A line that begins with # is a comment. In a script, confirm a command with --yes, or with yes on the next line.",
      "Exit code: that of the last command; for a script, at least that of each line that failed."
    })
public final class ShellCommand implements Callable<Integer> {

  private static final String PROMPT = "kv> ";

  @Mixin private KeySpaceOptions keySpace = new KeySpaceOptions();

  @Option(
      names = "--history",
      paramLabel = "FILE",
      description = "where lines are remembered (default: .kv_history in your home directory)")
  private Path history = Path.of(System.getProperty("user.home"), ".kv_history");

  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() {
    CommandSpec own = spec;
    if (own == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    CommandLine commands = own.root().commandLine();
    var _ = keySpace.arguments(); // refuses bad options now
    try (var terminal = TerminalBuilder.builder().system(true).dumb(true).build()) {
      if (terminal.getType().startsWith(TYPE_DUMB)) {
        StandardInput script = new StandardInput();
        return script.runScript(
            () -> run(commands, () -> piped(script, commands.getOut()), script));
      }
      DefaultParser parser = new DefaultParser();
      parser.setEscapeChars(null); // a backslash in a key is taken literally
      LineReader reader =
          LineReaderBuilder.builder()
              .terminal(terminal)
              .parser(parser)
              .completer(new CommandCompleter(commands.getCommandSpec()))
              .variable(LineReader.HISTORY_FILE, history)
              .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
              .build();
      return run(commands, () -> typed(reader), null);
    } catch (IOException e) {
      throw new KvException("the terminal cannot be used: " + e.getMessage(), e);
    }
  }

  /** Where the commands come from. */
  private interface Lines {
    /** Null at the end. */
    @Nullable String next() throws IOException;
  }

  /* Not through the line editor, which would take a tab or a control character for a key press. */
  private static @Nullable String piped(StandardInput script, PrintWriter out) throws IOException {
    out.print(PROMPT);
    out.flush();
    return script.readLine();
  }

  private static @Nullable String typed(LineReader reader) {
    try {
      return reader.readLine(PROMPT);
    } catch (UserInterruptException e) {
      return ""; // Ctrl-C drops the line
    } catch (EndOfFileException e) {
      return null;
    }
  }

  private int run(CommandLine commands, Lines lines, @Nullable StandardInput script)
      throws IOException {
    int last = 0;
    int worst = 0;
    for (String line = lines.next(); line != null; line = lines.next()) {
      long number = script == null ? 0 : script.lineNumber();
      if (line.isBlank() || line.strip().startsWith("#")) {
        continue;
      }
      boolean isAnswer = false;
      try {
        List<String> words = Words.of(line);
        if (words.get(0).equals("exit") || words.get(0).equals("quit")) {
          break;
        }
        last = commands.execute(completed(commands, words).toArray(String[]::new));
        isAnswer = words.get(0).equals("get") && last == GetCommand.ABSENT;
      } catch (InvalidInputException e) {
        say(String.valueOf(e.getMessage()));
        last = CommandLine.ExitCode.USAGE;
      }
      if (script != null && last != 0 && !isAnswer) {
        say("line " + number + " has failed");
        worst = Math.max(worst, last);
      }
    }
    return Math.max(worst, last);
  }

  private void say(String sentence) {
    Terminal.of(spec).say(sentence);
  }

  /* Adds the options of the shell that the command accepts and the line does not give. */
  private List<String> completed(CommandLine commands, List<String> words) {
    if (words.get(0).equals("help")) {
      return Stream.concat(words.stream().skip(1), Stream.of("--help")).toList();
    }
    CommandLine command = commands.getSubcommands().get(words.get(0));
    int names = 1;
    if (command != null && words.size() > 1 && command.getSubcommands().containsKey(words.get(1))) {
      command = command.getSubcommands().get(words.get(names++));
    }
    List<String> all = new ArrayList<>(words);
    if (command != null && !gives(words, "--at") && !gives(words, "--dir")) {
      for (KeySpaceOptions.Argument given : keySpace.arguments()) {
        if (command.getCommandSpec().findOption(given.name()) != null
            && !gives(words, given.name())) {
          all.add(names, given.name() + '=' + given.value());
        }
      }
    }
    return all;
  }

  private static boolean gives(List<String> words, String option) {
    return words.stream()
        .takeWhile(word -> !word.equals("--"))
        .anyMatch(word -> word.equals(option) || word.startsWith(option + "="));
  }
}
