// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.raft.internal.tools.ReplicaFiles;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A group of one replica, which is started for a command that writes. A change that bypassed the
 * log would be lost, or would make the replica diverge from its group.
 */
final class GroupOfOne implements KeySpace {

  private static final Duration ELECTION = Duration.ofMinutes(1);

  private final KvNode node;
  private final Path dir;
  private final ReplicaFiles files;

  private GroupOfOne(KvNode node, Path dir, ReplicaFiles files) {
    this.dir = dir;
    this.files = files;
    this.node = node;
  }

  /**
   * Starts the replica, at a free port of the loopback interface.
   *
   * @param notices is told if the start raises the feature level
   * @throws InvalidInputException if its group has other members
   */
  static GroupOfOne start(Path dir, Consumer<String> notices) {
    ReplicaFiles files = filesIn(dir);
    int members = files.members().size();
    if (members > 1) {
      throw new InvalidInputException(
          "cannot write offline: "
              + dir
              + " is a replica of a group of "
              + members
              + " members, and a write needs a majority; start the replicas, and use"
              + " --at HOST:PORT");
    }
    warnOfRaise(dir, notices);
    KvNode node =
        KvNode.builder()
            .dataDir(dir)
            .cluster(files.cluster())
            .peer(files.replica(), "127.0.0.1:" + freePort())
            .holdFeatureLevel(FeatureLevel.FLOOR) // the service decides on higher levels
            .start();
    try {
      node.awaitLeader(ELECTION);
      return new GroupOfOne(node, dir, files);
    } catch (RuntimeException | Error e) {
      node.close();
      throw e;
    }
  }

  private static void warnOfRaise(Path dir, Consumer<String> notices) {
    if (!Files.isDirectory(dir.resolve("store"))) {
      return; // it was founded, and has never run
    }
    try (StoppedStore stored = StoppedStore.open(dir, warning -> {})) {
      if (stored.featureLevel() < FeatureLevel.FLOOR) {
        notices.accept(
            "raising the feature level to "
                + FeatureLevel.FLOOR
                + ", so releases before 0.7 cannot open "
                + dir
                + " any more");
      }
    }
  }

  private static ReplicaFiles filesIn(Path dir) {
    try {
      return ReplicaFiles.of(dir);
    } catch (IOException e) {
      throw new InvalidInputException(
          dir + " is not the data directory of a replica: " + DiskError.reason(e));
    }
  }

  private static int freePort() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UnavailableException("there is no free port on this host", e);
    }
  }

  @Override
  public <T> @Nullable T get(
      byte[] key, Function<byte[], T> loaded, Function<InputStream, T> large) {
    throw new IllegalStateException("internal error: the store was opened only for writing");
  }

  @Override
  public Map<UUID, String> leaseOwners(KeyRange range) {
    throw new IllegalStateException("internal error: the store was opened only for writing");
  }

  @Override
  public void forEach(KeyRange range, boolean reverse, Visitor visitor) {
    try (MvccCursor cursor = node.kv().openCursor(range, reverse, ReadOptions.linearizable())) {
      boolean goesOn = true;
      while (goesOn && cursor.next()) {
        goesOn = visitor.visitAt(cursor, cursor.expireAt());
      }
    }
  }

  @Override
  public CompletableFuture<Commit> write(List<Mutation> mutations) {
    return node.kv().writeAsync(mutations);
  }

  @Override
  public ReplicatedKv kv() {
    return node.kv();
  }

  @Override
  public void audit(CommandEvent event) {
    try {
      files.audit(event);
    } catch (IOException e) {
      throw new KvException(
          "the audit log entry could not be written in " + dir + ": " + DiskError.reason(e), e);
    }
  }

  @Override
  public void close() {
    node.close();
  }
}
