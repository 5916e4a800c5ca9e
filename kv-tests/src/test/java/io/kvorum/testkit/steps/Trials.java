// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.powerloss.Recorder;
import io.kvorum.testkit.process.JavaCommand;
import io.kvorum.testkit.steps.TrialsChild.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Has a {@link TrialsChild} run cases, and reads its verdicts. */
final class Trials {

  /**
   * @param details the steps that were seen, or what was broken
   */
  record Result(Case plan, Verdict verdict, List<String> details) {}

  /* Other tests run beside these, and starved nodes elect nobody within their short timeouts. */
  private static final int AT_ONCE =
      Integer.getInteger("kvorum.steps.atOnce", Runtime.getRuntime().availableProcessors());

  private Trials() {}

  static List<Result> run(List<Case> cases, Path parent) throws IOException, InterruptedException {
    Path folder = Files.createTempDirectory(parent, "trials").toRealPath();
    Files.write(folder.resolve("cases"), cases.stream().map(Case::toString).toList());
    Path output = folder.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(
                JavaCommand.of(
                    folder,
                    List.of(
                        "-Xmx" + (512 + 512 * AT_ONCE) + "m",
                        "-Xms" + (256 + 256 * AT_ONCE) + "m",
                        "-Xmn" + 128 * AT_ONCE + "m",
                        "-XX:+UseTransparentHugePages", // page faults are most of a node's start
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xshare:auto"),
                    TrialsChild.class.getName(),
                    List.of(folder.toString(), String.valueOf(AT_ONCE))))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    Recorder.prepare(builder, Files.createDirectory(folder.resolve("root")), folder.resolve("log"));
    builder.environment().put("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");
    Process child = builder.start();
    try {
      assertThat(child.waitFor(1, TimeUnit.HOURS)).as("the child has ended").isTrue();
    } finally {
      child.destroyForcibly();
    }
    List<String> lines = Files.readAllLines(output);
    List<Result> results =
        lines.stream().filter(line -> line.startsWith("@\t")).map(Trials::parse).toList();
    if (results.size() != cases.size()
        || results.stream().anyMatch(result -> result.verdict() == Verdict.FAILED)) {
      lines.forEach(System.out::println);
    }
    DurableFiles.deleteTree(folder);
    assertThat(results).as("verdicts").hasSameSizeAs(cases);
    return results;
  }

  private static Result parse(String line) {
    List<String> words = List.of(line.split("\t", -1));
    return new Result(
        Case.parse(words.get(2)), Verdict.valueOf(words.get(1)), words.subList(3, words.size()));
  }
}
