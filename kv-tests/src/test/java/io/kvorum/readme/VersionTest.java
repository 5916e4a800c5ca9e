// SPDX-License-Identifier: Apache-2.0
package io.kvorum.readme;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The versions that a reader copies are those of the build. */
class VersionTest {

  @ParameterizedTest
  @CsvSource({
    "README.md, kv-raft</artifactId>\\s*<version>, revision",
    "README.md, slf4j-simple</artifactId>\\s*<version>, slf4j.version",
    "docs/installing.md, kv-raft</artifactId>\\s*<version>, revision",
    "docs/installing.md, rocksdbjni</artifactId>\\s*<version>, rocksdb.version",
    "docs/guide/spring.md, kvorum-spring-boot-starter</artifactId>\\s*<version>, revision",
    "docs/tutorial.md, spring-boot-starter-parent</artifactId>\\s*<version>, spring.boot.version",
    "samples/spring-boot/pom.xml, <kvorum.version>, revision",
    "samples/spring-boot/pom.xml, <shedlock.version>, shedlock.version",
    "kv-client/src/it/pom.xml, spring-boot-starter-parent</artifactId>\\s*<version>, spring.boot.version",
    "samples/kubernetes/pom.xml, <kvorum.version>, revision",
    "docs/guide/store.md, kv-store</artifactId>\\s*<version>, revision",
    "docs/guide/testing.md, kv-testkit</artifactId>\\s*<version>, revision"
  })
  void aQuotedVersionIsThatOfThePom(String file, String before, String property)
      throws IOException {
    String version = textsAfter("<" + property + ">", "pom.xml").get(0);

    assertThat(textsAfter(before, file)).as(file).containsOnly(version);
  }

  private static List<String> textsAfter(String before, String file) throws IOException {
    String text = Files.readString(Path.of("..", file));
    return Pattern.compile(before + "([^<]+)")
        .matcher(text)
        .results()
        .map(found -> found.group(1))
        .toList();
  }
}
