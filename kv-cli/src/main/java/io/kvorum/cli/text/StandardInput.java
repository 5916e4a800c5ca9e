// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import org.jspecify.annotations.Nullable;

/**
 * The lines of standard input. A reader reads ahead, so a script and the commands in it must share
 * one. One thread.
 */
public final class StandardInput {

  private static final ScopedValue<StandardInput> SCRIPT = ScopedValue.newInstance();

  private final BufferedReader in =
      new BufferedReader(new InputStreamReader(System.in, Terminal.charset("stdin.encoding")));
  private @Nullable String unread;
  private long lineNumber;

  /** Runs a script, whose confirmations read from this input too, and returns its exit code. */
  public int runScript(ScopedValue.CallableOp<Integer, IOException> script) throws IOException {
    return ScopedValue.where(SCRIPT, this).call(script);
  }

  /**
   * Whether the next line is "yes". In a script, a line other than "yes" or "no" remains the next
   * command.
   */
  static boolean readConfirmation() throws IOException {
    StandardInput input = SCRIPT.isBound() ? SCRIPT.get() : new StandardInput();
    String line = input.readLine();
    String answer = line == null ? "no" : line.trim();
    boolean isYes = answer.equalsIgnoreCase("yes");
    if (!isYes && !answer.equalsIgnoreCase("no")) {
      input.unread = line;
      input.lineNumber--;
    }
    return isYes;
  }

  /** Returns null at the end of the input. */
  public @Nullable String readLine() throws IOException {
    String line = unread == null ? in.readLine() : unread;
    unread = null;
    lineNumber++;
    return line != null && line.startsWith("\uFEFF") ? line.substring(1) : line;
  }

  /** The number of the line that was read last, from 1. */
  public long lineNumber() {
    return lineNumber;
  }
}
