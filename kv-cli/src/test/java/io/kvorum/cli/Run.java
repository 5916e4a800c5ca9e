// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.testkit.process.JavaCommand;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;

/** What one run of the command said. Its lines end in a line feed on every system. */
record Run(int code, String out, String err) {

  Run {
    out = out.replace(System.lineSeparator(), "\n");
    err = err.replace(System.lineSeparator(), "\n");
  }

  /** In this process. */
  static Run of(String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine commandLine =
        Kv.commandLine(arguments).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    int code = commandLine.execute(arguments);
    return new Run(code, out.toString(), err.toString());
  }

  /**
   * Runs the last command of a message that has this text, as a shell splits it.
   *
   * @param more is typed behind it
   */
  static Run pasted(String message, String part, String... more) {
    String command =
        Pattern.compile("\\(kv (.*? --at .*?)\\)(?=[.,;\\s]|$)")
            .matcher(message)
            .results()
            .map(found -> found.group(1))
            .filter(found -> found.contains(part))
            .reduce((first, last) -> last)
            .orElseThrow(() -> new AssertionError("no command with " + part + " in " + message));
    try (InputStream out =
        new ProcessBuilder("sh", "-c", "printf '%s\\n' " + command).start().getInputStream()) {
      return of(
          Stream.concat(new String(out.readAllBytes(), UTF_8).lines(), Stream.of(more))
              .toArray(String[]::new));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** In this process. The action runs when the command asks, before it gets the answer. */
  static Run answering(String answer, Runnable whenAsked, String... arguments) {
    InputStream before = System.in;
    System.setIn(
        new ByteArrayInputStream(answer.getBytes(UTF_8)) {
          @Override
          public synchronized int read(byte[] into, int offset, int length) {
            if (pos == 0) {
              whenAsked.run();
            }
            return super.read(into, offset, length);
          }
        });
    try {
      return of(arguments);
    } finally {
      System.setIn(before);
    }
  }

  /** In a process of its own, whose standard input is this text. */
  static Run alone(Path folder, String input, String... arguments)
      throws IOException, InterruptedException {
    File out = folder.resolve("out").toFile();
    Run run = into(out, folder, input, arguments);
    return new Run(run.code(), Files.readString(out.toPath()), run.err());
  }

  /** Likewise, with its standard output in a file or device. */
  static Run into(File out, Path folder, String input, String... arguments)
      throws IOException, InterruptedException {
    Process process = process(folder, arguments).redirectOutput(out).start();
    try (OutputStream in = process.getOutputStream()) {
      in.write(input.getBytes(UTF_8));
    }
    int code = process.waitFor();
    return new Run(code, "", Files.readString(folder.resolve("err")));
  }

  /** Its errors go to the file {@code err} of the folder. */
  static ProcessBuilder process(Path folder, String... arguments) {
    List<String> command =
        JavaCommand.of(
            folder,
            List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"),
            Kv.class.getName(),
            List.of(arguments));
    return new ProcessBuilder(command).redirectError(folder.resolve("err").toFile());
  }
}
