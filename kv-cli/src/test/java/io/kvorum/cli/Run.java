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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine;

/** What one run of the command said. */
record Run(int code, String out, String err) {

  /** In this process. */
  static Run of(String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine commandLine =
        Kv.commandLine().setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    int code = commandLine.execute(arguments);
    return new Run(code, out.toString(), err.toString());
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
