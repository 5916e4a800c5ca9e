// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvCluster;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual's table names every setting and every property, and no other. */
class SettingsPageTest {

  private static final Path PAGE = Path.of("..", "docs", "reference", "settings.md");
  private static final Pattern NAME = Pattern.compile("`([^`]+)`");
  private static final Pattern OF_CLIENT = Pattern.compile("`([^`]+)` \\*");

  @Test
  void theProperties() throws IOException {
    assertThat(column(2, NAME))
        .containsExactlyInAnyOrderElementsOf(
            PropertyNames.ALL.stream().map(name -> "kvorum." + name).toList());
  }

  @Test
  void theSettingsOfANode() throws IOException {
    Set<String> settings =
        Stream.of(
                returning(KvNode.Builder.class),
                returning(StoreOptions.class).map(name -> "StoreOptions." + name),
                returning(TlsOptions.class).map(name -> "TlsOptions." + name),
                Stream.of("TlsOptions.pem", "maxValueBytes"), // a factory; a client's own name
                Stream.of(KvCluster.class.getMethods())
                    .map(Method::getName)
                    .filter(name -> name.startsWith("set"))
                    .map(name -> "KvCluster." + name))
            .flatMap(names -> names)
            .collect(Collectors.toSet());

    assertThat(column(1, NAME)).containsExactlyInAnyOrderElementsOf(settings);
  }

  @Test
  void theSettingsOfAClient() throws IOException {
    assertThat(column(1, OF_CLIENT))
        .containsExactlyInAnyOrderElementsOf(returning(KvorumClient.Builder.class).toList());
  }

  /* The instance methods that return their own type, as those of a builder do. */
  private static Stream<String> returning(Class<?> type) {
    return Stream.of(type.getMethods())
        .filter(method -> method.getReturnType() == type)
        .filter(method -> !Modifier.isStatic(method.getModifiers()))
        .map(Method::getName)
        .distinct();
  }

  private static List<String> column(int number, Pattern names) throws IOException {
    return Files.readAllLines(PAGE).stream()
        .dropWhile(line -> !line.startsWith("|"))
        .takeWhile(line -> line.startsWith("|"))
        .flatMap(row -> names.matcher(row.split("\\|", -1)[number]).results())
        .map(found -> found.group(1))
        .toList();
  }
}
