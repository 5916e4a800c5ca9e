// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.kvorum.raft.KvNode;
import io.kvorum.store.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** A service goes back to a released starter, with the properties of the guide to upgrading. */
@Tag("slow")
@Timeout(300)
class RollbackTest {

  /**
   * Never collected: unloading their Netty would unregister the native methods of ours. Never
   * closed: before 0.9, Netty's threads need further classes a second after the node's close.
   */
  private static final List<ClassLoader> OLDER_LOADERS = new ArrayList<>();

  @TempDir Path dir;

  @Test
  @Tag("gate")
  void thePreviousReleaseStartsAndKeepsALogin() throws Exception {
    theOlderReleaseStartsAndKeepsALogin("0.9.0", 5);
  }

  @ParameterizedTest
  @CsvSource({"0.3.0, 3", "0.4.0, 3", "0.5.0, 4", "0.6.0, 4", "0.7.0, 5", "0.8.0, 5"})
  @SuppressWarnings("unchecked") // Service, of another class loader
  void theOlderReleaseStartsAndKeepsALogin(String version, int level) throws Exception {
    String released = System.getProperty("kvorum.released", "");
    assumeFalse(released.isEmpty(), "-Dkvorum.released names no folder with released jars");
    Path jars = Path.of(released, version);
    assertThat(jars).isDirectoryContaining("glob:**starter*.jar");
    List<String> properties =
        new ArrayList<>(
            Files.readAllLines(Path.of("../docs/reference/upgrading.md")).stream()
                .filter(line -> line.startsWith("kvorum."))
                .skip(level == 3 ? 2 : 0) // two lines for level 4, and then for level 3
                .limit(level == 5 ? 0 : 2)
                .toList());
    properties.addAll(
        List.of(
            "kvorum.data-dir=" + dir, "kvorum.request-timeout=1m", "kvorum.session.enabled=true"));

    assertThat(new Service().apply(properties, level)).isEqualTo(1);

    ClassLoader own = Thread.currentThread().getContextClassLoader();
    ClassLoader older = inFrontOfOurs(jars);
    OLDER_LOADERS.add(older);
    try {
      Thread.currentThread().setContextClassLoader(older);
      var service =
          (BiFunction<List<String>, Integer, Integer>)
              older.loadClass(Service.class.getName()).getConstructor().newInstance();
      assertThat(service.apply(properties, level)).isEqualTo(2);
    } finally {
      Thread.currentThread().setContextClassLoader(own);
    }
  }

  private static URLClassLoader inFrontOfOurs(Path jars) throws IOException {
    List<URL> path = new ArrayList<>();
    for (Path jar : DurableFiles.list(jars)) {
      path.add(jar.toUri().toURL());
    }
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    return new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  /** Starts with the given properties, logs a user in, and returns how many sessions she has. */
  public static final class Service implements BiFunction<List<String>, Integer, Integer> {

    @Override
    public Integer apply(List<String> properties, Integer level) {
      AtomicInteger count = new AtomicInteger();
      new WebApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  KvorumAutoConfiguration.class, KvorumSessionAutoConfiguration.class))
          .withPropertyValues(properties.toArray(String[]::new))
          .run(
              context -> {
                KvNode node = context.getBean(KvNode.class);
                await().atMost(Duration.ofMinutes(1)).until(() -> node.featureLevel() == level);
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
