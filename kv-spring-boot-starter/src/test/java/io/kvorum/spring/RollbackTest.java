// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.kvorum.testkit.process.JavaCommand;
import io.kvorum.testkit.process.Programs;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** A service goes back to the starter of the previous release. */
@Tag("slow")
@Timeout(300)
class RollbackTest {

  private static final String VERSION = "0.11.0";

  @TempDir Path dir;

  @Test
  @Tag("gate")
  void thePreviousReleaseStartsAndKeepsALogin() throws Exception {
    String released = System.getProperty("kvorum.released", "");
    assumeFalse(released.isEmpty(), "-Dkvorum.released names no folder with released jars");
    Path jars = Path.of(released, VERSION);
    assertThat(jars).isDirectoryContaining("glob:**starter*.jar");

    assertThat(Service.logIn(dir.resolve("node").toString())).isEqualTo(1);

    // In a JVM of its own, because it brings its own RocksDB and Ratis.
    String classPath =
        jars + File.separator + "*" + File.pathSeparator + System.getProperty("java.class.path");
    List<String> options = List.of("-XX:TieredStopAtLevel=1", "-cp", classPath);
    Programs.run(
        240,
        new ProcessBuilder(
            JavaCommand.of(
                dir, options, Service.class.getName(), List.of(dir.resolve("node").toString()))));
  }

  /** A service with sessions. As a program, it is the previous release, and finds one login. */
  static final class Service {

    private Service() {}

    static void main(String[] arguments) {
      assertThat(
              KvorumAutoConfiguration.class
                  .getProtectionDomain()
                  .getCodeSource()
                  .getLocation()
                  .getPath())
          .contains(VERSION);
      assertThat(logIn(arguments[0])).isEqualTo(2);
    }

    /** Logs a user in, and returns how many sessions she has. */
    static int logIn(String dataDir) {
      AtomicInteger count = new AtomicInteger();
      new WebApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  KvorumAutoConfiguration.class, KvorumSessionAutoConfiguration.class))
          .withPropertyValues(
              "kvorum.data-dir=" + dataDir,
              "kvorum.hold-feature-level=5",
              "kvorum.request-timeout=1m",
              "kvorum.session.enabled=true")
          .run(context -> {
            FindByIndexNameSessionRepository<?> sessions =
                context.getBean(FindByIndexNameSessionRepository.class);
            count.set(login(sessions));
          });
      return count.get();
    }

    private static <S extends Session> int login(FindByIndexNameSessionRepository<S> sessions) {
      S session = sessions.createSession();
      session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ann");
      sessions.save(session);
      return sessions.findByPrincipalName("ann").size();
    }
  }
}
