// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.stored;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A copy of the data that one release has stored, and the nodes that run on it. The README beside
 * the archives describes their content.
 */
final class StoredRelease implements AutoCloseable {

  private static final Path ARCHIVES = Path.of("src/test/resources/stored");
  static final Duration PATIENCE = Duration.ofSeconds(60);
  static final Duration CENTURY = Duration.ofDays(36_500);

  private final String version;
  private final Path folder;
  private final List<CompletableFuture<KvNode>> starts = new ArrayList<>();

  /** Unpacks these entries of the release's archive into the folder. */
  StoredRelease(String version, Path folder, String... entries) throws InterruptedException {
    this.version = version;
    this.folder = folder;
    Path archive = ARCHIVES.resolve(version + ".tar.xz").toAbsolutePath();
    List<String> command = new ArrayList<>(List.of("tar", "-xJmf", archive.toString()));
    List.of(entries).forEach(entry -> command.add("./" + entry));
    try {
      Process tar = new ProcessBuilder(command).directory(folder.toFile()).start();
      assertThat(tar.waitFor()).as("the exit code of %s", command).isZero();
    } catch (IOException e) {
      abort("the program tar is missing: " + e);
    }
  }

  /** Starts a replica that has no address. */
  KvNode start(String name) {
    KvNode.Builder builder = node(name);
    return startAll(List.of(version.equals("0.1") ? builder.cluster("released") : builder)).get(0);
  }

  /** Starts the only member of a cluster, which has stored the port with this number. */
  KvNode start(String name, int port) {
    return startAll(List.of(alone(name, address(port)))).get(0);
  }

  /** Starts these members of a cluster together. The first three are its seeds. */
  List<KvNode> startCluster(String name, List<Integer> members) {
    String seeds = members.stream().limit(3).map(this::address).collect(joining(","));
    return startAll(
        members.stream()
            .map(n -> node(name + "/n" + n).cluster(name).peer("n" + n, address(n)))
            .map(builder -> builder.seeds(seeds).replicas(3))
            .toList());
  }

  /** Restores the newest moment of a backup, and starts it. */
  KvNode restore(String backup) {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    node("restored").cluster("restored").peer("n1", address).restore(folder.resolve(backup));
    return startAll(List.of(alone("restored", address))).get(0);
  }

  /** Closes the nodes. The data can be started again. */
  @Override
  public void close() {
    starts.forEach(start -> start.thenAccept(KvNode::close).exceptionally(failed -> null).join());
    starts.clear();
  }

  private List<KvNode> startAll(List<KvNode.Builder> builders) {
    for (KvNode.Builder builder : builders) {
      starts.add(CompletableFuture.supplyAsync(builder::start, task -> new Thread(task).start()));
    }
    return starts.stream().map(CompletableFuture::join).toList();
  }

  private KvNode.Builder alone(String name, String address) {
    return node(name).cluster(name).peer("n1", address).seeds(address).replicas(1);
  }

  /* The writers' clocks were set to 2020, so a usual retention would end all earlier versions. */
  private KvNode.Builder node(String name) {
    return KvNode.builder()
        .dataDir(folder.resolve(name))
        .retention(CENTURY)
        .requestTimeout(PATIENCE)
        .startTimeout(PATIENCE)
        .storeOptions(StoreOptions.defaults().withMemoryBudget(320 << 20));
  }

  /* The logs hold these ports. They lie below those of FreePorts. */
  private String address(int member) {
    return "127.0.0.1:" + ((version.equals("0.2") ? 17_430 : 17_440) + member);
  }
}
