// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static io.kvorum.fsm.interpret.LeaseLogPlay.LIFE_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.interpret.LeaseLogPlay.Owner;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.apache.ratis.util.FileUtils;

/** Random requests of leases. {@link LeaseLogPlay} checks T13 after each. */
@Tag("slow")
@Tag("gate")
final class LeaseProperties {

  private static final List<String> LOCKS = List.of("a", "b", "c");

  private static int permits(String lock) {
    return LOCKS.indexOf(lock) + 1;
  }

  /** The model: the first claims of a lock's list hold it, the others wait. */
  @Property(tries = 60)
  void seatsGoToTheClaimsInTheOrderOfTheirArrival(@ForAll long seed) {
    Random random = new Random(seed);
    LeaseLogPlay log = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
    Map<String, List<UUID>> model = new HashMap<>();
    Map<UUID, Owner> owners = new HashMap<>();
    LOCKS.forEach(lock -> model.put(lock, new ArrayList<>()));
    List<Owner> open = new ArrayList<>();
    for (int i = 1; i <= 120; i++) {
      if (open.size() < 3) {
        open.add(log.new Owner(i));
      }
      Owner owner = open.get(random.nextInt(open.size()));
      String lock = LOCKS.get(random.nextInt(LOCKS.size()));
      List<UUID> claims = model.computeIfAbsent(lock, none -> new ArrayList<>());
      int choice = random.nextInt(20);
      if (choice < 11 || claims.isEmpty()) {
        UUID claim = new UUID(1, i);
        boolean waits = choice > 1;
        StepResult.Kind kind =
            owner
                .send(new LeaseStep.Acquire(claim, lock, permits(lock), "", waits, 0))
                .results()
                .get(0)
                .kind();
        StepResult.Kind taken = waits ? StepResult.Kind.WAITING : StepResult.Kind.BUSY;
        assertThat(kind).isEqualTo(claims.size() < permits(lock) ? StepResult.Kind.HELD : taken);
        if (kind != StepResult.Kind.BUSY) {
          claims.add(claim);
          owners.put(claim, owner);
        }
      } else if (choice < 18) {
        UUID claim = claims.remove(random.nextInt(claims.size()));
        owners
            .getOrDefault(claim, owner)
            .send(new LeaseStep.Release(claim, lock, permits(lock), 0));
      } else {
        open.remove(owner);
        model.values().forEach(all -> all.removeIf(claim -> owners.get(claim) == owner));
        if (choice == 18) {
          owner.send(owner.next(true));
        }
        for (int half = 0; half < 2; half++) {
          open.forEach(Owner::send);
          log.pass(LIFE_MILLIS / 2 + 1);
        }
        open.forEach(Owner::send);
      }
      model.forEach((name, all) -> {
        Set<UUID> holders = new HashSet<>();
        for (int seat = 0; seat < permits(name); seat++) {
          holders.add(log.holder(name, seat));
        }
        holders.remove(null);
        assertThat(holders)
            .isEqualTo(Set.copyOf(all.subList(0, Math.min(all.size(), permits(name)))));
      });
    }
    log.store.close();
  }

  /** T3 and T10, with foreign writes, prepared transactions, moves and elections in between. */
  @Property(tries = 25)
  void anyMixEndsTheSameOnBothStoresAndLeavesNothing(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    LeaseLogPlay log = new LeaseLogPlay(StoreKind.MEMORY.open(Path.of("unused")));
    log.play(new Request.HandOver(Step.HOLD, List.of(KeyRange.all()), 0, 0));
    List<Owner> owners = List.of(log.new Owner(1), log.new Owner(2), log.new Owner(3));
    List<TransactionId> prepared = new ArrayList<>();
    for (int i = 1; i <= 200; i++) {
      int choice = random.nextInt(24);
      int number = random.nextInt(owners.size());
      Owner owner = owners.get(number);
      if (choice < 15) {
        LeaseReply reply =
            owner.send(owner.next(choice == 0, step(random, number), step(random, number)));
        owner.acknowledged = reply.status() == LeaseReply.Status.ENDED ? 0 : owner.acknowledged;
      } else if (choice < 17) {
        log.play(foreignWrite(random));
      } else if (choice == 17) {
        TransactionId id = new TransactionId(1, i);
        TransactionRequest read =
            new TransactionRequest(
                log.store.lastCommitTs(), List.of(), List.of(key(random)), List.of());
        log.play(new Request.Prepare(id, read, 0, List.of()));
        prepared.add(id);
      } else if (choice < 20 && !prepared.isEmpty()) {
        log.play(new Request.Abort(prepared.remove(0)));
      } else if (choice == 20) {
        List<KeyRange> range = List.of(KeyRange.of(key(random), null));
        for (Step step : List.of(Step.CLOSE, Step.GIVE, Step.REOPEN)) {
          log.play(new Request.HandOver(step, range, i, 0));
          owner.send(step(random, number));
        }
      } else {
        log.term += random.nextInt(2);
        log.pass(random.nextInt((int) LIFE_MILLIS / 2));
      }
    }
    prepared.forEach(id -> log.play(new Request.Abort(id)));
    log.pass(2 * LIFE_MILLIS);
    log.pass(2 * LIFE_MILLIS);
    for (byte space :
        new byte[] {RecordKeys.LEASE, RecordKeys.ATTACHMENT, RecordKeys.UNSETTLED_LOCK}) {
      assertThat(log.records(space)).isEmpty();
    }
    assertThat(log.store.scanAt(KeyRange.all(), 10, log.store.lastCommitTs())).isEmpty();
    assertThat(replayedInGroups(log, random)).isEqualTo(StoreKind.contentOf(log.store));
    log.store.close();
  }

  private static LeaseStep step(Random random, int owner) {
    int number = random.nextInt(6);
    UUID entry = new UUID(1 + owner, number);
    String lock = LOCKS.get(number % LOCKS.size());
    byte[] key = ("z" + number % 2).getBytes(UTF_8);
    UUID announced = new UUID(10 + owner, number % 2);
    return switch (random.nextInt(8)) {
      case 0 -> new LeaseStep.Keep(entry, lock, permits(lock), 0);
      case 1, 2 -> new LeaseStep.Release(entry, lock, permits(lock), 0);
      case 3 -> new LeaseStep.Announce(announced, key, key, random.nextBoolean());
      case 4 -> new LeaseStep.Withdraw(announced, key, key);
      default -> new LeaseStep.Acquire(entry, lock, permits(lock), "", random.nextInt(5) > 0, 0);
    };
  }

  private static byte[] key(Random random) {
    String lock = LOCKS.get(random.nextInt(LOCKS.size()));
    return random.nextInt(4) == 0
        ? ("z" + random.nextInt(2)).getBytes(UTF_8)
        : new SeatKey(lock, random.nextInt(permits(lock))).encode();
  }

  private static Request foreignWrite(Random random) {
    byte[] key = key(random);
    Duration life = Duration.ofMillis(LIFE_MILLIS);
    byte[] seat = new Seat(new UUID(99, 1), "", random.nextLong()).encode();
    return switch (random.nextInt(5)) {
      case 0 -> new Request.DeletePrefix("kvorum.lock/queue/".getBytes(UTF_8), null);
      case 1 -> new Request.Write(List.of(Mutation.put(key, seat, life)));
      case 2 -> new Request.Write(List.of(Mutation.put(key, new byte[] {1}, life)));
      default -> new Request.Write(List.of(Mutation.delete(key)));
    };
  }

  private static byte[] replayedInGroups(LeaseLogPlay log, Random random) throws IOException {
    Path dir = Files.createTempDirectory("leases");
    try (CheckpointableStore store = StoreKind.ROCKS.open(dir.resolve("store"))) {
      int next = 0;
      while (next < log.commands.size()) {
        int end = Math.min(log.commands.size(), next + 1 + random.nextInt(40));
        try (RaftBatch batch = store.openRaftBatch()) {
          Interpreter interpreter = new Interpreter(batch);
          for (; next < end; next++) {
            var _ = interpreter.interpret(log.positions.get(next), log.commands.get(next));
          }
          batch.commit(log.positions.get(end - 1));
        }
      }
      return StoreKind.contentOf(store);
    } finally {
      FileUtils.deleteFully(dir);
    }
  }
}
