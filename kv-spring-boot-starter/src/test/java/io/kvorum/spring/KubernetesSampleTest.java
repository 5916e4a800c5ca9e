// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.PropertiesPropertySource;
import org.yaml.snakeyaml.Yaml;

/** The files of samples/kubernetes, as far as they run without a cluster. kv-cli tests scale.sh. */
@DisabledOnOs(OS.WINDOWS)
class KubernetesSampleTest {

  private static final Path SAMPLES = Path.of("../samples").toAbsolutePath();

  @TempDir Path folder;

  /** Ends the start before a name is looked up. */
  private static final class Accepted extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  @Test
  void theStarterAcceptsItsProperties() throws Exception {
    String script = SAMPLES.resolve("spring-boot/certificates.sh").toString();
    assumeTrue(run(new ProcessBuilder("/bin/sh", script, ".")) == 0, "certificates need openssl");
    Files.move(folder.resolve("cert.pem"), folder.resolve("tls.crt"));
    Files.move(folder.resolve("key.pem"), folder.resolve("tls.key"));
    Files.move(folder.resolve("ca.pem"), folder.resolve("ca.crt"));
    String manifests = Files.readString(SAMPLES.resolve("kubernetes/kv.yaml"));
    Map<?, ?> configMap = (Map<?, ?>) new Yaml().loadAll(manifests).iterator().next();
    Map<?, ?> files = (Map<?, ?>) Objects.requireNonNull(configMap.get("data"));
    Properties properties = new Properties();
    properties.load(
        new StringReader(
            String.valueOf(files.get("application.properties")).replace("=/tls/", "=${TLS}/")));
    properties.putAll(
        Map.of(
            "POD_NAME", "kv-7", "DOMAIN", "kv.notes.svc.cluster.local", "TLS", folder.toString()));

    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      var sources = context.getEnvironment().getPropertySources();
      sources.addFirst(new PropertiesPropertySource("sample", properties));
      context.register(KvorumAutoConfiguration.class);
      context.registerBean(
          KvNodeCustomizer.class,
          () ->
              builder -> {
                throw new Accepted();
              });
      assertThatThrownBy(context::refresh).hasRootCauseInstanceOf(Accepted.class);
    }
  }

  private int run(ProcessBuilder builder) throws IOException, InterruptedException {
    Process process =
        builder
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }
}
