// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import org.jline.terminal.impl.exec.ExecTerminalProvider;
import org.jline.terminal.spi.SystemStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Where a command prints lines.
 *
 * @param out takes the result
 * @param err takes everything else
 * @param advice completes the commands in messages
 */
public record Terminal(PrintWriter out, PrintWriter err, Advice advice) {

  /** The terminal of a running command. */
  public static Terminal of(@Nullable CommandSpec command) {
    if (command == null) {
      throw new IllegalStateException("internal error: the command must be run through picocli");
    }
    return new Terminal(
        command.commandLine().getOut(), command.commandLine().getErr(), Advice.of(command));
  }

  /**
   * A writer in the encoding of the terminal. Where the language settings name only ASCII, as in
   * many containers, the writer uses UTF-8, because question marks in place of letters would change
   * the text.
   *
   * @param property names the encoding
   */
  public static PrintWriter writer(OutputStream out, String property) {
    return new PrintWriter(new OutputStreamWriter(out, charset(property)), true);
  }

  /** The encoding of the terminal, as {@link #writer} finds it. */
  public static Charset charset(String property) {
    String name = System.getProperty(property, "UTF-8");
    Charset charset = Charset.isSupported(name) ? Charset.forName(name) : UTF_8;
    return charset.equals(US_ASCII) ? UTF_8 : charset;
  }

  /** Whether a progress bar can be drawn. The kv script says so in the property kv.terminal. */
  @SuppressWarnings("SystemConsoleNull") // it only saves starting a process
  public static boolean isStderrTerminal() {
    String known = System.getProperty("kv.terminal");
    if (known != null) {
      return Boolean.parseBoolean(known);
    }
    return System.console() != null
        && new ExecTerminalProvider().isSystemStream(SystemStream.Error);
  }

  /** Prints a line of the result. */
  public void print(String line) {
    out.println(line);
    out.flush();
  }

  /** Whether the reader still accepts lines. If not, a long result can end early. */
  public boolean isTaken() {
    return !out.checkError();
  }

  /** Asks for a yes on standard input; its end counts as no. */
  public boolean isConfirmed() {
    out.print("Type yes to go on: ");
    out.flush();
    try {
      return StandardInput.readConfirmation();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prints a message to stderr, apart from the result. */
  public void say(String sentence) {
    err.println("kv: " + advice.completed(sentence));
    err.flush();
  }
}
