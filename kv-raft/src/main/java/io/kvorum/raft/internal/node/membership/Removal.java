// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Finds out that this replica was removed from its group. A replica that has not heard of the
 * change stands for election, and the leader's answer closes it. A replica whose log holds the
 * change does not stand and hears from no leader, so it asks the leader.
 */
public final class Removal {

  private static final class Removed extends StoreFailedException {

    private static final long serialVersionUID = 1L;

    Removed(String howBack) {
      super("this replica was removed from its group. To bring it back, " + howBack, null);
    }
  }

  private static final long ANSWER_MILLIS = 10_000;

  private final RaftGroup server;
  private final String wayBack;
  private final BooleanSupplier isAdmitted;
  private final Supplier<Set<String>> others;
  private final Peers peers;
  private final Consumer<Throwable> failed;

  /**
   * @param wayBack how a removed replica comes back
   * @param isAdmitted whether this replica was a member: a replica that joins is unknown at first
   * @param others names of the other members
   * @param peers asks one of these members
   * @param failed called when this replica must stop
   */
  public Removal(
      RaftGroup server,
      String wayBack,
      BooleanSupplier isAdmitted,
      Supplier<Set<String>> others,
      Peers peers,
      Consumer<Throwable> failed) {
    this.server = server;
    this.wayBack = wayBack;
    this.isAdmitted = isAdmitted;
    this.others = others;
    this.peers = peers;
    this.failed = failed;
  }

  /** Polls now and then, until the timer is closed. */
  public void begin(Scheduler scheduler) {
    MemberLookup lookup = new MemberLookup(peers, scheduler, ANSWER_MILLIS);
    scheduler.every(TimeUnit.MILLISECONDS.toNanos(server.electionMaxMillis()), () -> poll(lookup));
  }

  private void poll(MemberLookup lookup) {
    if (server.leader().isPresent()
        || server.voters().current().contains(server.self())
        || !isAdmitted.getAsBoolean()) {
      return;
    }
    for (String peer : others.get()) {
      CompletableFuture<Void> _ =
          lookup
              .find(server.group(), peer)
              .thenAccept(reply -> reply.ifPresent(this::stopIfRemoved));
    }
  }

  void stopIfRemoved(PeerAnswer.Members reply) {
    if (reply.isFromLeader() && !reply.members().containsKey(server.self())) {
      failed.accept(new Removed(wayBack));
    }
  }

  /**
   * The removal for which Raft has closed this replica; empty if there is no sign of one.
   *
   * @param wasTold whether a leader has refused its vote for that reason
   */
  public Optional<Throwable> find(boolean wasTold) {
    boolean isMember = server.voters().current().contains(server.self()) || server.isLearner();
    return wasTold || (!isMember && isAdmitted.getAsBoolean())
        ? Optional.of(new Removed(wayBack))
        : Optional.empty();
  }

  /** Whether a replica has failed because it was removed. */
  public static boolean is(Throwable failure) {
    return failure instanceof Removed;
  }
}
