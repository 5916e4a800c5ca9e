// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.raft.internal.node.replica.Replica;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the {@link Replicas registry}: one start of a replica, which may have failed. A
 * replica that starts again gets a new entry. Thread-safe.
 */
public final class HostedReplica {

  private final String name;
  private final @Nullable Replica started;
  private final Replica.Attachment attached;
  private final @Nullable Throwable startFailure;

  private HostedReplica(
      String name,
      @Nullable Replica started,
      Replica.Attachment attached,
      @Nullable Throwable startFailure) {
    this.attached = attached;
    this.name = name;
    this.started = started;
    this.startFailure = startFailure;
  }

  static HostedReplica of(String name, Replica replica, Replica.Attachment attached) {
    return new HostedReplica(name, replica, attached, null);
  }

  static HostedReplica failed(String name, Throwable why) {
    return new HostedReplica(name, null, Replica.Attachment.NONE, why);
  }

  /** The name of the group. */
  public String name() {
    return name;
  }

  /**
   * The replica, also after its failure.
   *
   * @throws StoreFailedException if it could not be started
   */
  public Replica replica() {
    if (started == null) {
      throw new StoreFailedException(
          "group " + name + " could not be started on this node: " + startFailure, startFailure);
    }
    return started;
  }

  /**
   * The services that the node's extension has attached to the replica.
   *
   * @throws StoreFailedException if the replica could not be started
   */
  public <A extends Replica.Attachment> A attached(Class<A> type) {
    var _ = replica();
    return type.cast(attached);
  }

  /** The replica, also after its failure; empty if it could not be started. */
  public Optional<Replica> started() {
    return Optional.ofNullable(started);
  }

  /** The replica; empty if it has failed or could not be started. */
  public Optional<Replica> running() {
    return failure().isPresent() ? Optional.empty() : started();
  }

  /** The reason why the replica has stopped, or did not start; empty while it runs. */
  public Optional<Throwable> failure() {
    return started == null
        ? Optional.ofNullable(startFailure)
        : started.state().lifecycle().failure();
  }

  /** Whether the members of the group have removed this replica. */
  public boolean isRemoved() {
    return started != null && started.isRemoved();
  }

  /** The id of the leader that this replica knows; empty while it knows none. */
  public Optional<String> leader() {
    return started().flatMap(Replica::leader);
  }

  /** Whether this replica was elected and is ready to take writes. */
  public boolean isLeader() {
    return !replica().state().lifecycle().isClosing() && replica().server().isReadyLeader();
  }

  /** Why this replica has not caught up, or makes no progress; empty if it serves. */
  public Optional<String> behind() {
    return failure()
        .map(why -> "the replica has stopped: " + why.getMessage())
        .or(() -> replica().caughtUp().behind())
        .or(() -> replica().health().stalled());
  }

  /** The histories in the replica's store; none if the store cannot be read. */
  public Lineage lineage() {
    try {
      return Lineage.of(replica().state().store()); // a failed replica keeps its files open
    } catch (KvException e) {
      return new Lineage(List.of());
    }
  }

  /** Ends the replica, and leaves its files. The calling thread must never be interrupted. */
  void close() {
    if (started != null && started.state().lifecycle().close()) {
      closeNow();
    }
  }

  /** The same for a replica that refuses calls already; once. */
  void closeNow() {
    replica().close(attached);
  }
}
