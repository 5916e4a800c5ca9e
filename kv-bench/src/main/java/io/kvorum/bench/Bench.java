// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench;

import io.kvorum.api.KvException;
import io.kvorum.bench.apply.ApplyCommand;
import io.kvorum.bench.compare.CompareCommand;
import io.kvorum.bench.compare.PageCommand;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.failover.FailoverCommand;
import io.kvorum.bench.fsync.FsyncCommand;
import io.kvorum.bench.groups.GroupsCommand;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.soak.SoakCommand;
import io.kvorum.testkit.process.ReplicaProcessException;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;

/** The root of {@code kv bench}. Exit codes: 0 measured; 1 could not; 2 a bad option. */
@Command(
    name = "kv bench",
    mixinStandardHelpOptions = true,
    description = "Runs benchmarks on this machine.",
    subcommands = {
      ApplyCommand.class,
      CompareCommand.class,
      FailoverCommand.class,
      FsyncCommand.class,
      GroupsCommand.class,
      PageCommand.class,
      SoakCommand.class,
    })
public final class Bench extends BenchCommand implements Runnable {

  private static final int FAILED = 1;
  private static final int BAD_OPTION = 2;

  private Bench() {}

  /** Runs the benchmark and ends the JVM with its exit code. */
  public static void main(String[] arguments) {
    System.exit(commandLine().execute(arguments));
  }

  static CommandLine commandLine() {
    return new CommandLine(new Bench())
        .setParameterExceptionHandler((e, arguments) -> badOption(e))
        .setExecutionExceptionHandler((e, commandLine, parsed) -> failed(e, commandLine.getErr()));
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec().commandLine(),
        "specify a benchmark: "
            + String.join(", ", spec().commandLine().getSubcommands().keySet()));
  }

  private static int badOption(ParameterException e) {
    PrintWriter err = e.getCommandLine().getErr();
    String name = e.getCommandLine().getCommandSpec().qualifiedName();
    err.println("kv: " + e.getMessage() + " (see " + name + " --help)");
    err.flush();
    return BAD_OPTION;
  }

  private static int failed(Exception e, PrintWriter err) throws Exception {
    if (e instanceof BenchmarkFailedException
        || e instanceof LoadFailedException
        || e instanceof ReplicaProcessException
        || e instanceof KvException) {
      err.println("kv: " + e.getMessage());
    } else if (e instanceof IOException) {
      err.println("kv: the benchmark failed: " + e);
    } else {
      throw e; // a bug: picocli prints its stack trace
    }
    err.flush();
    return FAILED;
  }
}
