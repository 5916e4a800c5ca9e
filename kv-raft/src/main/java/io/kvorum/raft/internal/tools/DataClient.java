// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.StoreReader;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.cluster.admin.RemoteCluster;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The calls of a command to a {@link RemoteCluster}, and to one replica in it. Thread-safe. */
public final class DataClient implements AutoCloseable {

  private final RemoteCluster cluster;
  private final RemoteReplica replica;

  DataClient(RemoteCluster cluster, RemoteReplica replica) {
    this.cluster = cluster;
    this.replica = replica;
  }

  public CommandStore group(@Nullable String group) {
    return new CommandStore(cluster.kv(group));
  }

  public CommandStore sharded() {
    return new CommandStore(cluster.sharded());
  }

  public StoreReader records(@Nullable String group) {
    return cluster.store(group);
  }

  public Set<String> hostedGroups() {
    return cluster.hostedGroups();
  }

  public int maxValueBytes() {
    return cluster.maxValueBytes();
  }

  public long millis() {
    return cluster.millis();
  }

  public Backup backup(Path folder, boolean needsMajority) {
    return cluster.backup(folder, needsMajority);
  }

  public Map<String, String> replicaStatus() {
    return replica.status();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
