// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.kvorum.store.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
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

  /** Never collected: unloading their Netty would unregister the native methods of ours. */
  private static final List<ClassLoader> OLDER_LOADERS = new ArrayList<>();

  @TempDir Path dir;

  @Test
  @Tag("gate")
  @SuppressWarnings("unchecked") // Service, of another class loader
  void thePreviousReleaseStartsAndKeepsALogin() throws Exception {
    String released = System.getProperty("kvorum.released", "");
    assumeFalse(released.isEmpty(), "-Dkvorum.released names no folder with released jars");
    Path jars = Path.of(released, "0.10.0");
    assertThat(jars).isDirectoryContaining("glob:**starter*.jar");
    List<String> properties =
        List.of(
            "kvorum.data-dir=" + dir, "kvorum.request-timeout=1m", "kvorum.session.enabled=true");

    assertThat(new Service().apply(properties)).isEqualTo(1);

    ClassLoader own = Thread.currentThread().getContextClassLoader();
    ClassLoader older = inFrontOfOurs(jars);
    OLDER_LOADERS.add(older);
    try {
      Thread.currentThread().setContextClassLoader(older);
      var service =
          (Function<List<String>, Integer>)
              older.loadClass(Service.class.getName()).getConstructor().newInstance();
      assertThat(service.apply(properties)).isEqualTo(2);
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
  public static final class Service implements Function<List<String>, Integer> {

    @Override
    public Integer apply(List<String> properties) {
      AtomicInteger count = new AtomicInteger();
      new WebApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  KvorumAutoConfiguration.class, KvorumSessionAutoConfiguration.class))
          .withPropertyValues(properties.toArray(String[]::new))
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
