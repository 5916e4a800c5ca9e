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
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.node.resources.DataDirectory;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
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
  private final Audit audit;

  private GroupOfOne(KvNode node, Path dir, Audit audit) {
    this.dir = dir;
    this.audit = audit;
    this.node = node;
  }

  /**
   * Starts the replica, at a free port of the loopback interface.
   *
   * @throws InvalidInputException if its group has other members
   */
  static GroupOfOne start(Path dir) {
    ReplicaIdentity.Owner owner = ownerOf(dir);
    int members = membersOf(dir, owner).size();
    if (members > 1) {
      throw new InvalidInputException(
          "cannot write offline: "
              + dir
              + " is a replica of a group of "
              + members
              + " members, and a write needs a majority; start the replicas, and use"
              + " --at HOST:PORT");
    }
    KvNode node =
        KvNode.builder()
            .dataDir(dir)
            .cluster(owner.cluster())
            .peer(owner.replica(), "127.0.0.1:" + freePort())
            .holdFeatureLevel(1) // the service decides when its level rises
            .start();
    try {
      node.awaitLeader(ELECTION);
      return new GroupOfOne(node, dir, new Audit(owner.replica(), owner.cluster(), Ticker.SYSTEM));
    } catch (RuntimeException | Error e) {
      node.close();
      throw e;
    }
  }

  private static ReplicaIdentity.Owner ownerOf(Path dir) {
    try {
      return ReplicaIdentity.ownerOf(dir);
    } catch (IOException e) {
      throw new InvalidInputException(
          dir + " is not the data directory of a replica: " + DiskError.reason(e));
    }
  }

  /* The members in the log, if it has any: members change after the start that IDENTITY records. */
  static Set<String> membersOf(Path dir, ReplicaIdentity.Owner owner) {
    try {
      Set<String> members =
          new TreeSet<>(StoredMembers.read(DataDirectory.log(dir, owner.cluster())).keySet());
      if (members.isEmpty()) {
        return owner.members();
      }
      members.add(owner.replica()); // the replica may have left, or have no vote yet
      return members;
    } catch (IOException e) {
      throw new StoreFailedException(
          "the log in " + dir + " cannot be read: " + DiskError.reason(e), e);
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
  public void audit(AuditEvent event) {
    try {
      audit.logFor(dir, event);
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
