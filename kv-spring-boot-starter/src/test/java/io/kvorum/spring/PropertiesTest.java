// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.SyncMode;
import io.kvorum.raft.KvNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.unit.DataSize;

/** A property is understood or refused. No replica starts here. */
class PropertiesTest {

  private static final String GROUP = "n1=127.0.0.1:1,n_2=127.0.0.1:2";

  /** Ends the start once the properties were accepted. */
  private static final class Accepted extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private record Bound(KvorumProperties properties, PropertyValues values, KvNode.Builder node) {}

  private static KvorumProperties bind(String yaml, Map<String, Object> variables)
      throws IOException {
    return describe(yaml, variables).properties();
  }

  /* Lazily, so that only the starter itself asks for the replica. */
  private static Bound describe(String yaml, Map<String, Object> variables) throws IOException {
    List<Bound> bound = new ArrayList<>();
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      var sources = context.getEnvironment().getPropertySources();
      sources.addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables));
      byte[] file = ("kvorum: {" + yaml + "}").getBytes(UTF_8);
      new YamlPropertySourceLoader()
          .load("file", new ByteArrayResource(file))
          .forEach(sources::addLast);
      context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor());
      context.register(KvorumAutoConfiguration.class);
      context.registerBean(
          KvNodeCustomizer.class,
          () ->
              builder -> {
                bound.add(
                    new Bound(
                        context.getBean(KvorumProperties.class),
                        context.getBean(KvorumBinding.class).values(),
                        builder));
                throw new Accepted();
              });
      context.refresh();
    } catch (BeanCreationException e) {
      if (!e.contains(Accepted.class)) {
        throw e;
      }
    }
    return bound.get(0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'" + GROUP + "'",
        "['n1=127.0.0.1:1', 'n_2=127.0.0.1:2']",
        "{n1: '127.0.0.1:1', n_2: '127.0.0.1:2'}",
        "[n1: '127.0.0.1:1', n_2: '127.0.0.1:2']"
      })
  void aGroupIsATextAListOrAMap(String group) throws IOException {
    assertThat(bind("group: " + group, Map.of()).group()).isEqualTo(GROUP);
  }

  @Test
  void aVariableChangesOneMemberOfAMap() throws IOException {
    assertThat(
            bind(
                    "address: '${kvorum.group.n_2}', id: n_2, group: {n1: 'x:9', n_2: '127.0.0.1:2'}",
                    Map.of("KVORUM_GROUP_N1", "127.0.0.1:1"))
                .group())
        .isEqualTo(GROUP);
    assertThatThrownBy(
            () -> bind("group: '" + GROUP + "'", Map.of("KVORUM_GROUP_N1", "127.0.0.1:3")))
        .rootCause()
        .hasMessageContaining("two forms");
  }

  @Test
  void valuesAreReadAsPeopleWriteThem() throws IOException {
    KvorumProperties read =
        bind(
            "dataDir: io, memory-budget: 512Mi,"
                + " disk-reserve: 1.5 GiB, max-value-size: 2m, request-timeout: 500, sync-mode: nosync",
            Map.of());
    assertThat(read.dataDir()).as("a folder of the class path, too").isEqualTo(Path.of("io"));
    assertThat(read.memoryBudget()).isEqualTo(DataSize.ofMegabytes(512));
    assertThat(read.diskReserve()).isEqualTo(DataSize.ofMegabytes(1536));
    assertThat(read.maxValueSize()).isEqualTo(DataSize.ofMegabytes(2));
    assertThat(read.requestTimeout()).hasMillis(500);
    assertThat(read.syncMode()).isEqualTo(SyncMode.NOSYNC);
    assertThat(bind("join: '', data-dir: 'file:a%20b'", Map.of()).dataDir())
        .isEqualTo(Path.of("a b"));
  }

  @Test
  void tuningReachesTheBuilders() throws IOException {
    Bound bound =
        describe(
            "election-timeout: {min: 2s}, checkpoint: {entries: 7, size: 2MB},"
                + " in-flight: {writes: 9, size: 3MB}, outcome-time-to-live: 2h",
            Map.of("KVORUM_ELECTION_TIMEOUT_MAX", "5s", "KVORUM_UPLOAD_TIME_TO_LIVE", "3m"));
    assertThat(bound.node())
        .hasFieldOrPropertyWithValue("electionMin", Duration.ofSeconds(2))
        .hasFieldOrPropertyWithValue("electionMax", Duration.ofSeconds(5))
        .hasFieldOrPropertyWithValue("checkpointEvery", 7L)
        .hasFieldOrPropertyWithValue("checkpointBytes", 2L << 20)
        .hasFieldOrPropertyWithValue("maxRequests", 9)
        .hasFieldOrPropertyWithValue("maxBytes", 3L << 20)
        .hasFieldOrPropertyWithValue("sessionTimeToLive", Duration.ofHours(2))
        .hasFieldOrPropertyWithValue("uploadTimeToLive", Duration.ofMinutes(3));
    assertThat(bound.properties().client(bound.values()))
        .hasFieldOrPropertyWithValue("requests", 9)
        .hasFieldOrPropertyWithValue("bytes", 3L << 20);
  }

  @Test
  void oneOfAPairMayBeSetAlone() throws IOException {
    String[] fields = {"electionMin", "electionMax", "maxRequests", "maxBytes"};
    assertThat(describe("election-timeout.min: 3s, in-flight.writes: 9", Map.of()).node())
        .extracting(fields)
        .containsExactly(Duration.ofSeconds(3), Duration.ofMillis(5500), 9, 64L << 20);
    assertThat(describe("election-timeout.max: 550ms, in-flight.size: 1MB", Map.of()).node())
        .extracting(fields)
        .containsExactly(Duration.ofMillis(300), Duration.ofMillis(550), 4096, 1L << 20);
  }

  @Test
  void everyNameInTheMetadataIsAccepted() throws IOException {
    String metadata =
        new ClassPathResource(
                "META-INF/additional-spring-configuration-metadata.json",
                getClass().getClassLoader())
            .getContentAsString(UTF_8);
    assertThat(Pattern.compile("\"name\": \"(kvorum[^\"]+)").matcher(metadata).results())
        .map(found -> ConfigurationPropertyName.of(found.group(1)))
        .contains(PropertyNames.full("election-timeout.min"))
        .allMatch(PropertyNames::isKnown);
  }

  @Test
  void aSpaceAfterTheDirectoryCountsOnlyIfAReplicaLiesThere(@TempDir Path dir) throws IOException {
    Map<String, Object> typed = Map.of("KVORUM_DATA_DIR", dir.resolve("kv") + " ");
    if (OS.WINDOWS.isCurrentOs()) { // no name ends in a space there
      assertThatThrownBy(() -> bind("id: n1", typed))
          .hasStackTraceContaining("kv \": it is not a valid path");
      return;
    }
    assertThat(bind("id: n1", typed).dataDir()).isEqualTo(dir.resolve("kv"));

    Files.createFile(Files.createDirectory(dir.resolve("kv ")).resolve("IDENTITY"));
    assertThat(bind("id: n1", typed).dataDir()).isEqualTo(dir.resolve("kv "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "node-id: n1 | kvorum.node-id is not a known property (the nearest is kvorum.id)",
        "peers: [a, b] | the nearest is kvorum.group",
        "gruop: a | the nearest is kvorum.group",
        "tls: {certificate: a} | the nearest is kvorum.tls.cert",
        "join: [a] | the nearest is kvorum.seeds",
        "seeds: {n2: a} | kvorum.seeds.n2 is not a known property",
        "address: [a] | kvorum.address[0] is not a known property",
        "data-dir: '${NOT_SET}/kv' | a placeholder",
        "seeds: ['${NOT_SET}:1'] | a placeholder",
        "seeds: [no-port] | no-port",
        "seeds: [] | address",
        "replicas: 8 | replicas is 8",
        "replicas: many | allowed are 1 to 7",
        "bind: no-port | no-port",
        "hold-feature-level: 7 | the feature level is 7",
        "start-timeout: 2h | startTimeout is PT2H",
        "tls: {allow-join: []} | kvorum.tls.cert is missing",
        "data-dir: ~/kv | a plain path",
        "data-dir: $HOME/kv | a plain path",
        "data-dir: '''/kv''' | a plain path",
        "id: $(POD_NAME) | a placeholder",
        "request-timeout: 10 | add a unit",
        "election-timeout: 5s | the nearest is kvorum.election-timeout.m",
        "election-timeout: {min: 5s, max: 2s} | kvorum.election-timeout: electionTimeout is PT5S",
        "checkpoint.entries: 0 | kvorum.checkpoint.entries: ",
        "checkpoint.size: 1KB | kvorum.checkpoint.size: ",
        "in-flight.writes: many | allowed are whole numbers",
        "in-flight.size: 0 | kvorum.in-flight: ",
        "outcome-time-to-live: 25h | kvorum.outcome-time-to-live: ",
        "upload-time-to-live: 10 | add a unit",
        "sync-mode: fast | sync, nosync and nowal",
        "max-value-size: 4GB | the limit is 256MB"
      })
  void aMistakeIsRefused(String yaml, String message) {
    assertThatThrownBy(() -> bind(yaml, Map.of()))
        .rootCause()
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"KVORUM_PEERS", "KVORUM_JOIN", "KVORUM_SEED", "KVORUM_TLS_ALLOW_JOIN_0"})
  void soIsAMistakenVariable(String name) {
    assertThatThrownBy(() -> bind("id: n1", Map.of(name, "127.0.0.1:1")))
        .rootCause()
        .hasMessageContaining("is not a known property");
  }

  @Test
  void namesOfOthersAreLeftAlone() throws IOException {
    KvorumProperties read =
        bind(
            "id: '${kvorum.name}', name: n7, colour: red, ignore-unknown: [kvorum.colour]",
            Map.of("KVORUM_PORT", "tcp://x", "KVORUM_SERVICE_HOST", "x", "KVORUM_DATA_DIR", "d"));
    assertThat(read.id()).isEqualTo("n7");
    assertThat(read.dataDir()).isEqualTo(Path.of("d"));
  }
}
