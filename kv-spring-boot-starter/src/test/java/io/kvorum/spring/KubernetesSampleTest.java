// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.PropertiesPropertySource;
import org.yaml.snakeyaml.Yaml;

/** The files of samples/kubernetes, as far as they run without a cluster. */
@DisabledOnOs(OS.WINDOWS)
class KubernetesSampleTest {

  private static final Path SAMPLES = Path.of("../samples").toAbsolutePath();

  /* Five pods run. It notes all other calls, and fails those that hold the word in FAILS. */
  private static final String KUBECTL =
      """
      #!/bin/sh
      if [ "$1" = get ]; then echo 5; exit; fi
      echo "$*" >>calls
      case "$*" in *"$FAILS"*) exit 1 ;; esac
      """;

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

  @Test
  void podsAreDrainedBeforeTheyGo() throws Exception {
    assertThat(scale("3", "nothing")).isZero();
    assertThat(calls())
        .containsExactly(
            "exec kv-0 -- sh /config/kv drain --timeout 3600 kv-3 kv-4",
            "scale statefulset kv --current-replicas=5 --replicas=3");
  }

  @Test
  void podsThatComeBackGetReplicasAgain() throws Exception {
    assertThat(scale("6", "nothing")).isZero();
    assertThat(calls())
        .containsExactly(
            "exec kv-0 -- sh /config/kv drain --undo kv-5",
            "scale statefulset kv --current-replicas=5 --replicas=6");
  }

  @Test
  void aFailedDrainScalesNothing() throws Exception {
    assertThat(scale("4", "drain")).isOne();
    assertThat(calls()).singleElement().asString().contains("drain");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0", "2", "03", "-4", "many"})
  void aBadNumberIsRefused(String pods) throws Exception {
    assertThat(scale(pods, "nothing")).isEqualTo(2);
    assertThat(folder.resolve("calls")).doesNotExist();
  }

  /* The path holds nothing but the mock, so a real kubectl is never found. */
  private int scale(String pods, String fails) throws IOException, InterruptedException {
    Path kubectl = Files.writeString(folder.resolve("kubectl"), KUBECTL);
    assertThat(kubectl.toFile().setExecutable(true)).isTrue();
    ProcessBuilder script =
        new ProcessBuilder("/bin/sh", SAMPLES.resolve("kubernetes/scale.sh").toString(), pods);
    script.environment().clear();
    script.environment().putAll(Map.of("PATH", folder.toString(), "FAILS", fails));
    return run(script);
  }

  private List<String> calls() throws IOException {
    return Files.readAllLines(folder.resolve("calls"));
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
