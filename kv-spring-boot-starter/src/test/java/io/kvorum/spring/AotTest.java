// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.Schedule;
import io.kvorum.records.WorkQueue;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aot.AotDetector;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringApplicationAotProcessor;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** A service behaves the same after Spring's AOT step. */
@Tag("slow")
@Timeout(300)
public class AotTest {

  record Mail(int number) {}

  record Report(int number) {}

  @TempDir Path dir;

  /* Spring finds no generated code for a main class that is nested. */
  public static void main(String[] arguments) {
    try (var context = SpringApplication.run(Service.class, arguments)) {
      WorkQueue<Report> reports =
          WorkQueue.builder("reports", Report.class).open(context.getBean(ReplicatedKv.class));
      System.out.println(
          "AOT " + AotDetector.useGeneratedArtifacts() + reports.nextOccurrences().keySet());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ImportAutoConfiguration({KvorumAutoConfiguration.class, KvorumRecordsAutoConfiguration.class})
  static class Service {

    @Bean
    WorkQueue<Mail> mails(ReplicatedKv kv) {
      return WorkQueue.builder("mails", Mail.class).open(kv);
    }

    @Bean
    WorkQueue<Report> reports(ReplicatedKv kv) {
      return WorkQueue.builder("reports", Report.class)
          .recurring("hourly", Schedule.every(Duration.ofHours(1)), new Report(0))
          .open(kv);
    }

    @Bean
    @Lazy
    WorkQueue<Report> unused() {
      throw new IllegalStateException("it must stay lazy");
    }

    @JobHandler
    void send(Mail mail) {}
  }

  @Test
  void aLazyServiceWithAHandlerDeclaresTheRecurringJobsOfItsOtherQueues() throws Exception {
    Path sources = dir.resolve("sources");
    String classes = Files.createDirectory(dir.resolve("classes")).toString();
    String classPath = classes + File.pathSeparator + System.getProperty("java.class.path");
    String service = AotTest.class.getName();
    String generator = SpringApplicationAotProcessor.class.getName();
    String resources = dir.resolve("resources").toString();
    java(classPath, generator, service, sources.toString(), resources, classes, "shop", "shop");

    List<String> options = new ArrayList<>(List.of("-proc:none", "-cp", classPath, "-d", classes));
    try (Stream<Path> files = Files.walk(sources)) {
      files.filter(Files::isRegularFile).forEach(file -> options.add(file.toString()));
    }
    String[] arguments = options.toArray(String[]::new);
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();

    assertThat(java(classPath, "-Dspring.aot.enabled=true", service)).contains("AOT true[hourly]");
  }

  /** Returns the output of a program that has ended with status 0. */
  private String java(String classPath, String... arguments) throws Exception {
    Path log = dir.resolve("log");
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-Dspring.main.lazy-initialization=true",
            "-Dspring.main.web-application-type=none",
            "-Dkvorum.data-dir=" + dir.resolve("data"),
            "-cp",
            classPath);
    command.command().addAll(List.of(arguments));
    Process program = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(program.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(program.exitValue()).as("%s", Files.readString(log)).isZero();
      return Files.readString(log);
    } finally {
      program.destroyForcibly().waitFor();
    }
  }
}
