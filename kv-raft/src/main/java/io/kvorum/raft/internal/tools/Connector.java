// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.cluster.admin.RemoteCluster;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Connects a command to running nodes, in plain text or by TLS. */
public final class Connector {

  public static final Connector PLAIN = new Connector(Dialling.PLAIN);

  private final Dialling dialling;

  private Connector(Dialling dialling) {
    this.dialling = dialling;
  }

  public static Connector of(TlsOptions tls) {
    return new Connector(tls.transport().dialling());
  }

  /** For the operator's calls to an additional group, or with null to the first group. */
  public AdminClient admin(List<String> addresses, Duration timeout, @Nullable String group) {
    return new AdminClient(addresses, timeout, dialling, group, Scheduler.SYSTEM);
  }

  /**
   * For the data, through the first of these nodes that answers.
   *
   * @param group the additional group whose replica is asked; null: the first group
   * @throws io.kvorum.api.UnavailableException if no node answers, with the reasons
   */
  public DataClient data(List<String> addresses, Duration timeout, @Nullable String group) {
    RemoteCluster cluster = new RemoteCluster(addresses, dialling, timeout, true, Scheduler.SYSTEM);
    try {
      return new DataClient(cluster, cluster.replica(group));
    } catch (RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }
}
