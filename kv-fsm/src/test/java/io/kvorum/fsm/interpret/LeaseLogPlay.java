// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.LeaseState;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A log whose clock and term a test sets. Each entry passes the wire, and T13 is checked after it.
 */
final class LeaseLogPlay {

  static final long LIFE_MILLIS = 30_000;

  final CheckpointableStore store;
  final List<LogPosition> positions = new ArrayList<>();
  final List<Command> commands = new ArrayList<>();
  final List<ExpiredLease> expired = new ArrayList<>();
  long millis = 1_000_000;
  long term = 1;

  LeaseLogPlay(CheckpointableStore store) {
    this.store = store;
  }

  Outcome play(Request request) {
    LogPosition position = new LogPosition(term, positions.size());
    Command command =
        Commands.decode(Commands.stamp(Commands.of(request), LogTime.ofMillis(millis), 3));
    assertThat(request instanceof Request.Lease ? command.requests().get(0) : request)
        .isEqualTo(request);
    assertThat(Commands.isLease(Commands.of(request))).isEqualTo(request instanceof Request.Lease);
    assertThat(Commands.isLease(Commands.of(List.of(request, request)))).isFalse();
    positions.add(position);
    commands.add(command);
    List<Outcome> outcomes;
    try (RaftBatch batch = store.openRaftBatch()) {
      Interpreter interpreter = new Interpreter(batch);
      outcomes = interpreter.interpret(position, command);
      expired.addAll(interpreter.expiredLeases());
      batch.commit(position);
    }
    checkRecords();
    return Replies.decode(Replies.encode(new Reply(position, false, outcomes))).outcomes().get(0);
  }

  /** Lets time pass, with the entries that a leader would propose. */
  void pass(long more) {
    millis += more;
    do {
      var _ = play(new Request.Clock(0));
    } while (StateReads.nextDue(store) <= LogTime.ofMillis(millis));
  }

  byte @Nullable [] get(byte[] key) {
    return store.getAt(key, store.lastCommitTs());
  }

  /** The claim that holds a seat; null if it is free. */
  @Nullable UUID holder(String lock, int number) {
    Seat seat = Seat.decode(get(new SeatKey(lock, number).encode()));
    return seat == null ? null : seat.owner();
  }

  List<KeyValue> records(byte space) {
    return store.scanRecords(RecordKeys.all(space), Integer.MAX_VALUE);
  }

  private void checkRecords() {
    Map<UUID, Integer> keys = new HashMap<>();
    List<KeyValue> attachments = records(RecordKeys.ATTACHMENT);
    for (KeyValue record : attachments) {
      Attachment attachment = Attachment.decode(record);
      keys.merge(attachment.lease(), 1, Integer::sum);
      assertThat(store.getRecord(RecordKeys.leaseEntry(attachment.lease(), attachment.entry())))
          .isEqualTo(attachment.key());
      if (LockKeys.contains(attachment.key())) {
        assertThat(store.latestCommitTs(attachment.key())).hasValue(attachment.commitTs());
      }
      Ticket ticket = Ticket.decode(attachment.key());
      for (int i = 0; ticket != null && i < attachment.permits(); i++) {
        byte[] first = new SeatKey(ticket.lock(), 0).encode();
        assertThat(
                holder(ticket.lock(), i) != null
                    || store.getRecord(RecordKeys.lock(RecordKeys.UNSETTLED_LOCK, first)) != null)
            .as("seat %d of %s is taken, or will be looked at", i, ticket.lock())
            .isTrue();
      }
    }
    assertThat(records(RecordKeys.LEASE_ENTRY)).hasSameSizeAs(attachments);
    for (KeyValue record : records(RecordKeys.LEASE)) {
      LeaseState lease = LeaseState.decode(record.value());
      Integer counted = keys.remove(RecordKeys.leaseOf(record.key()));
      assertThat(lease.keys()).isEqualTo(counted == null ? 0 : counted);
      assertThat(store.getRecord(RecordKeys.due(lease.dueTs(), record.key()))).isNotNull();
    }
    assertThat(keys).as("keys of leases that do not exist").isEmpty();
  }

  /** The owner of a lease, which gets every reply. */
  final class Owner {

    final UUID id;
    long sequence;
    long acknowledged;

    Owner(int number) {
      this.id = new UUID(7, number);
    }

    LeaseBatch next(boolean ends, LeaseStep... steps) {
      return new LeaseBatch(id, ++sequence, acknowledged, LIFE_MILLIS, "n1", List.of(steps), ends);
    }

    LeaseReply send(LeaseStep... steps) {
      return send(next(false, steps));
    }

    LeaseReply send(LeaseBatch batch) {
      LeaseReply reply = ((Outcome.Leased) play(new Request.Lease(batch))).reply();
      acknowledged = reply.status() == LeaseReply.Status.APPLIED ? batch.sequence() : acknowledged;
      return reply;
    }
  }
}
