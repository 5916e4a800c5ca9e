// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Less space than the reserve, as an injected reading tells it. */
@Timeout(60)
@Tag("slow")
class DiskReserveTest {

  private static final long RESERVE = 1000;

  @TempDir Path dir;

  private final AtomicLong free = new AtomicLong(RESERVE);

  @Test
  void writesAreRefusedBeforeTheyAreProposedAndTakenAgainByThemselves() {
    try (KvNode node = start()) {
      node.kv().put(bytes("a"), bytes("1"));
      assertThat(node.isDiskLow()).isFalse();
      Awaitility.await()
          .until(() -> node.featureLevel() == FeatureLevel.NEWEST); // its entry comes by itself
      LogPosition before = node.appliedPosition();

      free.set(RESERVE - 1);
      Awaitility.await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> node.kv().put(bytes("b"), bytes("2")))
                  .isInstanceOf(DiskFullException.class)
                  .hasMessageContaining("999 bytes left, 1000 are kept in reserve"));
      LogPosition low = node.appliedPosition();
      List<Mutation> mixed =
          List.of(Mutation.delete(bytes("a")), Mutation.put(bytes("b"), bytes("2")));
      assertThatThrownBy(() -> node.kv().write(mixed)).isInstanceOf(DiskFullException.class);
      assertThatThrownBy(() -> node.localStore().putAt(bytes("x"), bytes("y"), 1, 0))
          .isInstanceOf(DiskFullException.class);
      assertThat(node.isDiskLow()).isTrue();
      assertThat(node.kv().get(bytes("a"))).isEqualTo(bytes("1"));
      assertThat(node.localStore().getAt(bytes("x"), 1)).isNull();
      assertThat(low.index()).isGreaterThanOrEqualTo(before.index());
      assertThat(node.appliedPosition()).as("nothing was proposed").isEqualTo(low);
      assertThat(node.failure()).isEmpty();

      free.set(RESERVE);
      Awaitility.await()
          .ignoreExceptionsInstanceOf(DiskFullException.class)
          .untilAsserted(() -> node.kv().put(bytes("c"), bytes("3")));
      assertThat(node.isDiskLow()).isFalse();
      node.localStore().putAt(bytes("x"), bytes("y"), 1, 0);
    }
  }

  @Test
  @Tag("slow")
  @Timeout(180)
  void deletesPassAsFarAsTheyFitAndSpaceComesBackWithoutWrites() {
    NodeBuilder builder = new NodeBuilder().freeBytes(free::get);
    builder.dataDir(dir).retention(Duration.ofSeconds(1)).requestTimeout(Duration.ofMinutes(1));
    try (KvNode node = builder.diskReserve(0).start()) {
      Random random = new Random(1);
      for (int i = 0; i < 16; i++) {
        byte[] value = new byte[512 << 10];
        random.nextBytes(value);
        node.kv().put(bytes("old/" + i), value);
      }
      node.checkpoint(Duration.ofMinutes(1));
    }

    free.set(30 << 20);
    try (KvNode node = builder.diskReserve(100 << 20).start()) {
      node.kv().delete(bytes("old/0"));
      assertThatThrownBy(() -> node.kv().deletePrefix(bytes("old/")))
          .isInstanceOf(DiskFullException.class)
          .hasMessageContaining("delete fewer keys at a time");

      free.set(90 << 20);
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptionsInstanceOf(DiskFullException.class)
          .untilAsserted(() -> node.kv().deletePrefix(bytes("old/")));

      assertThat(node.isDiskLow()).isTrue();
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptionsInstanceOf(UncheckedIOException.class)
          .until(this::storedBytes, bytes -> bytes < 1 << 20);
    }
  }

  /* Of the store and its checkpoints. */
  private long storedBytes() throws IOException {
    try (Stream<Path> files = Files.walk(dir)) {
      return files
          .filter(file -> file.toString().matches(".*[.](sst|log)"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }

  @Test
  void ofAllUpdatesOnlyADeletePasses() {
    NodeBuilder builder = new NodeBuilder().freeBytes(free::get);
    free.set(200 << 20);
    try (KvNode node = builder.dataDir(dir).diskReserve(100 << 20).start()) {
      Awaitility.await().until(() -> node.featureLevel() == FeatureLevel.NEWEST);
      KvMap<String, Long> map = node.kv().map("m/", Codec.utf8(), Codec.int64());
      Counter counter = node.kv().counter("count");
      map.put("k", 1L);
      free.set(90 << 20);

      Awaitility.await()
          .untilAsserted(
              () -> assertThatThrownBy(counter::increment).isInstanceOf(DiskFullException.class));
      assertThatThrownBy(() -> node.kv().transact(tx -> tx.update(Update.add(bytes("count"), 1))))
          .isInstanceOf(DiskFullException.class);
      assertThat(map.remove("k", 1L)).isTrue();
    }
  }

  @Test
  void aConditionThatDoesNotHoldIsToldOnALowDisk() {
    try (KvNode node = start()) {
      KvMap<String, String> settings = node.kv().map("settings/", Codec.utf8(), Codec.utf8());
      settings.put("mode", "fast");
      Awaitility.await().until(() -> node.featureLevel() == FeatureLevel.NEWEST);
      free.set(RESERVE - 1);
      Awaitility.await().until(node::isDiskLow);
      assertThat(settings.putIfAbsent("mode", "default")).isEqualTo("fast");
      assertThat(settings.replace("mode", "slow", "default")).isFalse();
      assertThatThrownBy(() -> settings.putIfAbsent("new", "default"))
          .isInstanceOf(DiskFullException.class);
    }
  }

  @Test
  void aNodeStartsOnALowDisk() {
    free.set(0);
    try (KvNode node = start()) {
      assertThat(node.isDiskLow()).isTrue();
      assertThat(node.kv().get(bytes("a"))).isNull();
      assertThatThrownBy(() -> node.kv().putAsync(bytes("a"), bytes("1")))
          .isInstanceOf(DiskFullException.class);
    }
  }

  @Test
  void theReserveCoversWhatIsInFlight() {
    NodeBuilder builder = new NodeBuilder();
    builder.dataDir(dir).maxInFlight(10, 1 << 30);
    assertThat(builder.settings().node().diskReserveBytes()).isGreaterThan(3L << 30);
    assertThatThrownBy(() -> builder.diskReserve(-1)).isInstanceOf(InvalidArgumentException.class);
  }

  private KvNode start() {
    NodeBuilder builder = new NodeBuilder().freeBytes(free::get);
    return builder.dataDir(dir).diskReserve(RESERVE).start();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  @Test
  void aNearlyLowDiskGetsBackTheFilesThatOnlyCheckpointsKeep() {
    free.set(1L << 40);
    NodeBuilder builder = new NodeBuilder().freeBytes(free::get);
    try (KvNode node = builder.dataDir(dir).diskReserve(100 << 20).start()) {
      RocksMvccStore store = (RocksMvccStore) node.groups().first().state().store();
      Random random = new Random(1);
      for (int i = 0; i < 16; i++) {
        byte[] value = new byte[512 << 10];
        random.nextBytes(value);
        node.kv().put(bytes("kept/" + i), value);
      }
      node.checkpoint(Duration.ofMinutes(1));
      List<Path> linked = StoreFiles.of(store).tables();
      node.kv().put(bytes("kept/0"), bytes("new")); // files that overlap no other are only moved
      store.rewriteFiles(true);
      assertThat(StoreFiles.of(store).tables()).doesNotContainAnyElementsOf(linked);
      assertThat(copiesOf(linked)).isPositive();

      free.set(150 << 20);

      Awaitility.await()
          .atMost(Duration.ofSeconds(40))
          .ignoreExceptionsInstanceOf(UncheckedIOException.class)
          .until(() -> copiesOf(linked) == 0);
      assertThat(node.isDiskLow()).isFalse();
    }
  }

  private long copiesOf(List<Path> tables) {
    List<Path> names = tables.stream().map(Path::getFileName).toList();
    try (Stream<Path> files = Files.walk(dir.resolve("raft"))) {
      return files.filter(file -> names.contains(file.getFileName())).count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
