// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Where a command prints lines.
 *
 * @param out takes what was asked for
 * @param err takes everything else
 */
public record Terminal(PrintWriter out, PrintWriter err) {

  /** That of a command that runs. */
  public static Terminal of(@Nullable CommandSpec command) {
    if (command == null) {
      throw new IllegalStateException("not run through picocli");
    }
    return new Terminal(command.commandLine().getOut(), command.commandLine().getErr());
  }

  /**
   * A writer in the encoding of the terminal. Where the language settings know ASCII alone, as in
   * many containers, it is UTF-8: a question mark in the place of a letter would be another text.
   *
   * @param property names the encoding, from Java 19 on
   */
  public static PrintWriter writer(OutputStream out, String property) {
    return new PrintWriter(new OutputStreamWriter(out, charset(property)), true);
  }

  /** The encoding of the terminal, as {@link #writer} finds it. */
  public static Charset charset(String property) {
    String name = System.getProperty(property, System.getProperty("native.encoding", "UTF-8"));
    Charset charset = Charset.isSupported(name) ? Charset.forName(name) : UTF_8;
    return charset.equals(US_ASCII) ? UTF_8 : charset;
  }

  /** Prints a line of the result. */
  public void print(String line) {
    out.println(line);
    out.flush();
  }

  /** Whether the lines still arrive. A long result that nobody takes can end. */
  public boolean isTaken() {
    return !out.checkError();
  }

  /** Says something beside the result. */
  public void say(String sentence) {
    err.println("kv: " + sentence);
    err.flush();
  }
}
