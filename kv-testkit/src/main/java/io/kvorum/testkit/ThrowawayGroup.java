// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.group.clock.MovableClock;
import io.kvorum.raft.internal.node.resources.ManualRemovals;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * A group for a test, in a temporary folder and with a {@link TestClock}. {@link KvorumTest} gives
 * a group to each test. Start a group yourself for other settings, or in another test framework.
 *
 * <p>Its nodes start with {@code seeds} and {@code replicas}, as in production, and keep no disk
 * reserve. A node that the test removes with {@code removeMember} stops, and rejoins only when it
 * is restarted. Otherwise they are like the nodes of a {@link LocalCluster}.
 *
 * <pre>{@code
 * try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> node.cluster("orders"))) {
 *   group.kv().put(key, value, Duration.ofDays(1));
 *   group.clock().advance(Duration.ofDays(1));
 *   assertThat(group.kv().get(key)).isNull();
 * }
 * }</pre>
 */
public final class ThrowawayGroup implements AutoCloseable {

  private final Path folder;
  private final LocalCluster cluster;
  private final TestClock clock;
  private final KvNode node;

  private ThrowawayGroup(Path folder, LocalCluster cluster, SkippedTime skipped) {
    this.folder = folder;
    this.cluster = cluster;
    this.clock = new TestClock(skipped, cluster);
    this.node = cluster.awaitLeader();
  }

  /**
   * Starts that many nodes, and returns when all of them vote and one leads.
   *
   * @param settings for each node, as in {@link LocalCluster#start(Path, int, Consumer)}
   */
  public static ThrowawayGroup start(int replicas, Consumer<KvNode.Builder> settings) {
    JarVersions.check();
    StackReserve.check();
    Path folder = temporaryFolder();
    SkippedTime skipped = new SkippedTime();
    ManualRemovals removals = new ManualRemovals();
    LocalCluster cluster = null;
    try {
      cluster =
          LocalCluster.startWithSeeds(
              folder,
              replicas,
              builder -> {
                ((MovableClock) builder).moveClockBy(skipped);
                ((ManualRemovals.Target) builder).share(removals);
                settings.accept(builder.diskReserve(0));
              });
      return new ThrowawayGroup(folder, cluster, skipped);
    } catch (Throwable e) {
      try (var _ = cluster) {
        throw e;
      } finally {
        delete(folder);
      }
    }
  }

  /** Returns the store, at {@link #node}. */
  public ReplicatedKv kv() {
    return node.kv();
  }

  /** Returns the node that led first; always the same object. */
  public KvNode node() {
    return node;
  }

  /** Returns all nodes, to stop and start them. */
  public LocalCluster cluster() {
    return cluster;
  }

  /** Returns the clock of all nodes, including restarted nodes. */
  public TestClock clock() {
    return clock;
  }

  /** Closes the nodes and deletes their folder. A second close does nothing. */
  @Override
  public void close() {
    StackReserve.check();
    try {
      cluster.close();
    } finally {
      delete(folder);
    }
  }

  private static Path temporaryFolder() {
    try {
      return Files.createTempDirectory("kvorum-test");
    } catch (IOException e) {
      throw new UncheckedIOException("could not create a temporary folder", e);
    }
  }

  private static void delete(Path folder) {
    try {
      DurableFiles.deleteTree(folder);
    } catch (IOException e) {
      throw new UncheckedIOException("deleting " + folder, e);
    }
  }
}
