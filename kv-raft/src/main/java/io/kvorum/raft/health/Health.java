// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.health;

import io.kvorum.raft.call.Serving;
import io.kvorum.raft.call.Timer;
import io.kvorum.raft.disk.Fitness;
import io.kvorum.raft.observe.HealthAnswer;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.read.AppliedWaiters;
import io.kvorum.raft.server.Absence;
import io.kvorum.raft.server.GroupServer;
import io.kvorum.raft.submit.DiskReserve;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Whether a replica may go on, and whether it can serve. Thread-safe. */
public final class Health {

  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A replica that is further behind than this has not caught up. */
  private static final long MOST_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final GroupServer server;
  private final AppliedWaiters applied;
  private final DiskReserve reserve;
  private final Fitness fitness;
  private final Supplier<Absence> absence;
  private final Serving serving;
  private final Delay delay;

  /**
   * @param absence who cannot be reached, as far as that is known already
   */
  public Health(
      GroupServer server,
      AppliedWaiters applied,
      DiskReserve reserve,
      Fitness fitness,
      Supplier<Absence> absence,
      Serving serving) {
    this.server = server;
    this.applied = applied;
    this.reserve = reserve;
    this.fitness = fitness;
    this.absence = absence;
    this.serving = serving;
    this.delay =
        new Delay(server::highestCommit, () -> applied.applied().index(), System::nanoTime);
  }

  /** Begins; once. It ends with the timer. */
  public void start(Timer timer) {
    timer.every(LOOK_NANOS, this::look);
  }

  /* Without a leader nobody tells how far the group is. */
  private void look() {
    if (server.leader().isPresent()) {
      delay.look();
    }
  }

  /** Whether this replica may go on as it is; if not, only another start can help. */
  public HealthAnswer live() {
    return serving
        .failure()
        .map(why -> HealthAnswer.no("the replica has stopped for good: " + why.getMessage()))
        .orElseGet(() -> HealthAnswer.yes("the replica runs"));
  }

  /** Whether calls on this replica can be expected to succeed now. */
  public HealthAnswer ready() {
    HealthAnswer live = live();
    if (!live.isYes()) {
      return live;
    } else if (serving.isClosing()) {
      return HealthAnswer.no("the replica is closed");
    }
    reserve.look();
    return behind()
        .or(fitness::unfit)
        .map(HealthAnswer::no)
        .orElseGet(() -> HealthAnswer.yes(role()));
  }

  /** What this replica tells the others of itself. Never blocks. */
  public PeerAnswer.Condition condition() {
    Map<String, String> facts = new HashMap<>();
    behind().ifPresent(why -> facts.put(PeerAnswer.Condition.BEHIND, why));
    fitness.unfit().ifPresent(why -> facts.put(PeerAnswer.Condition.UNFIT, why));
    facts.put(Fitness.DISK_WAIT, Long.toString(fitness.waitMillis()));
    return new PeerAnswer.Condition(facts);
  }

  private Optional<String> behind() {
    if (server.leader().isEmpty()) {
      return Optional.of(absence.get().orElse("no leader is known"));
    } else if (server.isElected() && !server.isReadyLeader()) {
      return Optional.of("the replica was elected, and is not ready to lead yet");
    } else if (!server.voters().current().contains(server.self())) {
      return Optional.of("the replica is not a member of the group yet: it gets the data");
    }
    look();
    if (delay.nanos() > MOST_DELAY_NANOS) {
      long behind = server.highestCommit() - applied.applied().index();
      return Optional.of(
          "the replica is catching up: " + behind + " entries of the log are to be applied");
    }
    return Optional.empty();
  }

  private String role() {
    return server.isElected()
        ? "the replica leads"
        : "the replica follows " + server.leader().orElse("the leader");
  }
}
