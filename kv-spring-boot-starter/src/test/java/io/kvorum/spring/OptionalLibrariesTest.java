// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** A service starts without each optional library. Only a process of its own really lacks one. */
@Tag("slow")
@Timeout(240)
class OptionalLibrariesTest {

  @EnableAutoConfiguration
  static class Service {
    public static void main(String[] arguments) {
      try (var service = SpringApplication.run(Service.class, arguments)) {
        System.out.println("status: " + service.getBean(KvorumEndpoint.class).status());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"kv-records", "micrometer"})
  void aServiceStartsWithout(String library, @TempDir Path dir) throws Exception {
    Pattern absent = Pattern.compile(library + "|security|integration|jdbc");
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(absent.asPredicate().negate())
            .collect(Collectors.joining(File.pathSeparator));
    Path log = dir.resolve("log");
    Process service =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                Service.class.getName(),
                "--spring.main.web-application-type=none",
                "--management.endpoints.web.exposure.include=kvorum",
                "--kvorum.data-dir=" + dir.resolve("data"))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(service.waitFor()).as(Files.readString(log)).isZero();
      assertThat(Files.readString(log)).contains("status: {problems=");
    } finally {
      service.destroyForcibly().waitFor();
    }
  }
}
