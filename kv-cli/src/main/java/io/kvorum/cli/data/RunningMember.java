// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.tls.Dialling;
import io.kvorum.raft.internal.tool.RemoteReplica;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The keys of a running group, through one of its members. */
public final class RunningMember implements KeySpace {

  private final RemoteReplica replica;
  private final Map<String, String> status;
  private final long reachedMillis; // by the member's clock, which version 0.2.0 does not tell
  private final long reachedNanos = System.nanoTime();

  private RunningMember(RemoteReplica replica, Map<String, String> status) {
    this.replica = replica;
    this.status = status;
    String clock = status.get("clock");
    this.reachedMillis =
        clock == null ? System.currentTimeMillis() : Instant.parse(clock).toEpochMilli();
  }

  /**
   * The first of these members that answers.
   *
   * @param group a further group of the nodes; null: their first one
   * @throws UnavailableException if none does, with the reasons
   */
  public static RunningMember reach(
      List<String> addresses, Dialling dialling, @Nullable String group) {
    List<String> silent = new ArrayList<>();
    for (String address : addresses) {
      try {
        return answering(address.strip(), dialling, group);
      } catch (UnavailableException e) {
        silent.add(e.getMessage());
      }
    }
    throw new UnavailableException(String.join("; ", silent), null);
  }

  private static RunningMember answering(
      String address, Dialling dialling, @Nullable String group) {
    RemoteReplica replica =
        group == null
            ? new RemoteReplica(address, dialling)
            : RemoteReplica.ofGroup(group, address, dialling);
    try {
      return new RunningMember(replica, replica.status());
    } catch (RuntimeException | Error e) {
      replica.close();
      throw e;
    }
  }

  /** The member. */
  public RemoteReplica replica() {
    return replica;
  }

  @Override
  public <T> @Nullable T get(
      byte[] key, Function<byte[], T> loaded, Function<InputStream, T> large) {
    return replica.get(key, loaded, large);
  }

  @Override
  public void forEach(KeyRange range, boolean reverse, Visitor visitor) {
    replica.forEach(range, reverse, visitor::visit);
  }

  @Override
  public CompletableFuture<Commit> write(List<Mutation> mutations) {
    return replica.write(mutations);
  }

  /** The longest value that the member takes; the most that any takes if it does not tell. */
  int maxValueBytes() {
    String told = status.get("max_value_bytes");
    return told == null ? NodeSettings.MAX_VALUE_BYTES : Integer.parseInt(told);
  }

  @Override
  public long millis() {
    return reachedMillis + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - reachedNanos);
  }

  @Override
  public void close() {
    replica.close();
  }
}
