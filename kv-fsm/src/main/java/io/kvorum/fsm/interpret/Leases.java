// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.LeaseReply.Status;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.lock.StepResult.Kind;
import io.kvorum.fsm.wire.LeaseState;
import io.kvorum.fsm.wire.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Opens, renews and ends leases, and carries out their steps. The package specifies how. */
final class Leases {

  private static final int MAX_OWNER_BYTES = 1_024;

  /** Clocks that agree differ by up to this much. */
  private static final long SHORT_LEAP_MILLIS = 1_000;

  /** After any other result a notice stays: the reply may be lost, and the owner must hear. */
  private static final Set<Kind> TELL_THE_STATE =
      Set.of(Kind.HELD, Kind.WAITING, Kind.BUSY, Kind.DONE);

  private final RaftBatch batch;
  private final Totals totals;
  private final DueRecords due;
  private final CommitRecords commits;
  private final Validation validation;
  private final HandOvers handOvers;
  private final Consumer<Span> spans;
  private final List<byte[]> dueRecords = new ArrayList<>();
  private final List<ExpiredLease> expired = new ArrayList<>();

  Leases(
      RaftBatch batch,
      Totals totals,
      DueRecords due,
      CommitRecords commits,
      Validation validation,
      HandOvers handOvers,
      Consumer<Span> spans) {
    this.batch = batch;
    this.totals = totals;
    this.due = due;
    this.commits = commits;
    this.validation = validation;
    this.handOvers = handOvers;
    this.spans = spans;
  }

  private LockGrants grants(LeaseCommit commit) {
    return new LockGrants(batch, due, commit);
  }

  // ---- requests ------------------------------------------------------------------------------

  Outcome carryOut(LeaseBatch request, long term, long now) {
    check(request);
    LeaseCommit commit = new LeaseCommit(batch, validation, spans, now);
    LeaseRecord lease = commit.find(request.lease());
    long known = lease == null ? 0 : lease.sequence; // lower than the owner's after a restore
    if (request.acknowledged() > known || (lease != null && lease.hasEnded())) {
      return refused(Status.ENDED);
    } else if (lease == null && totals.leases() >= InterpreterLimits.LEASES) {
      return refused(Status.FULL);
    } else if (lease == null) {
      lease = open(commit, request, term);
    } else if (request.sequence() <= lease.sequence) {
      return refused(Status.STALE);
    }
    lease.expireAt = LogTime.after(now, lease.timeToLiveMillis);
    lease.acknowledge(request.acknowledged());
    List<StepResult> results = new ArrayList<>(request.steps().size());
    for (LeaseStep step : request.steps()) {
      StepResult result = carryOut(commit, lease, step);
      if (TELL_THE_STATE.contains(result.kind())) {
        lease.dropNotice(step.entry());
      }
      results.add(result);
    }
    lease.sequence = request.sequence();
    List<StepResult> notices = lease.notices();
    if (request.ends()) {
      due.remove(lease.dueTs, RecordKeys.lease(lease.id));
      end(commit, List.of(lease));
    }
    commit.write(commits);
    batch.advanceTo(now);
    return new Outcome.Leased(new LeaseReply(Status.APPLIED, now, results, notices));
  }

  private static Outcome refused(Status status) {
    return new Outcome.Leased(LeaseReply.refused(status));
  }

  private static void check(LeaseBatch request) {
    InterpreterLimits.between(request.sequence(), 1, Long.MAX_VALUE - 1, "a lease's sequence");
    InterpreterLimits.between(request.acknowledged(), 0, request.sequence() - 1, "acknowledged");
    InterpreterLimits.between(
        request.timeToLiveMillis(), 1, InterpreterLimits.MAX_LEASE_MILLIS, "timeToLiveMillis");
    InterpreterLimits.between(
        request.owner().getBytes(UTF_8).length, 0, MAX_OWNER_BYTES, "the length of the owner");
    InterpreterLimits.between(
        request.steps().size(), 0, LeaseBatch.MAX_STEPS, "the number of steps");
  }

  private LeaseRecord open(LeaseCommit commit, LeaseBatch request, long term) {
    long millis = request.timeToLiveMillis();
    LeaseRecord lease =
        commit.open(
            request.lease(), new LeaseState(millis, request.owner(), 0, 0, 0, 0, List.of()));
    lookAgain(lease, LogTime.after(commit.now(), millis));
    totals.addLease(term);
    return lease;
  }

  private void lookAgain(LeaseRecord lease, long dueTs) {
    lease.dueTs = dueTs;
    due.add(dueTs, RecordKeys.lease(lease.id));
  }

  private StepResult carryOut(LeaseCommit commit, LeaseRecord lease, LeaseStep step) {
    KeyRange keys;
    try {
      keys = checkedKeys(step);
    } catch (InvalidArgumentException e) {
      return StepResult.invalid(step.entry(), String.valueOf(e.getMessage()));
    }
    boolean leaves = step instanceof LeaseStep.Release || step instanceof LeaseStep.Withdraw;
    Attachment kept = commit.attachment(lease, step.entry());
    if (kept != null && leaves) {
      return StepResult.of(step.entry(), free(commit, kept) ? Kind.DONE : Kind.LOCKED);
    } else if (kept != null && !(step instanceof LeaseStep.Announce)) {
      return LockGrants.stateOf(kept);
    } else if (kept == null && handOvers.ofRanges(List.of(keys)) != null) {
      return StepResult.of(step.entry(), Kind.DETACHED);
    } else if (kept == null && !leaves && lease.keys >= InterpreterLimits.LEASE_KEYS) {
      return StepResult.invalid(step.entry(), "the lease has " + lease.keys + " keys, the limit");
    }
    return switch (step) {
      case LeaseStep.Acquire acquire -> grants(commit).acquire(lease, acquire);
      case LeaseStep.Keep keep -> grants(commit).keep(lease, keep);
      case LeaseStep.Release release -> grants(commit).release(release);
      case LeaseStep.Announce announce ->
          kept == null || Arrays.equals(kept.key(), announce.key())
              ? StepResult.of(step.entry(), announce(commit, lease, announce))
              : StepResult.invalid(step.entry(), "the entry has another key");
      case LeaseStep.Withdraw withdraw -> StepResult.of(step.entry(), withdraw(commit, withdraw));
    };
  }

  /* The keys that the group must hold for a step. */
  private static KeyRange checkedKeys(LeaseStep step) {
    if (step.entry().getMostSignificantBits() == 0) {
      throw new InvalidArgumentException("the id " + step.entry() + " is reserved");
    }
    return switch (step) {
      case LeaseStep.Acquire acquire -> lockKeys(acquire.lock(), acquire.permits());
      case LeaseStep.Keep keep -> {
        InterpreterLimits.between(keep.seat(), 0, keep.permits() - 1L, "seat");
        yield lockKeys(keep.lock(), keep.permits());
      }
      case LeaseStep.Release release -> lockKeys(release.lock(), release.permits());
      case LeaseStep.Announce announce -> announcedKey(announce.key());
      case LeaseStep.Withdraw withdraw -> announcedKey(withdraw.key());
    };
  }

  private static KeyRange announcedKey(byte[] key) {
    InterpreterLimits.between(key.length, 1, MvccStore.MAX_KEY_BYTES, "the length of the key");
    if (LockKeys.contains(key)) {
      throw new InvalidArgumentException("the keys that begin with kvorum.lock/ are for locks");
    }
    return KeyRange.only(key);
  }

  private static KeyRange lockKeys(String lock, int permits) {
    InterpreterLimits.between(permits, 1, LockKeys.MOST_PERMITS, "permits");
    InterpreterLimits.between(
        new LockKeys.Ticket(lock, 0, LockKeys.NO_OWNER).encode().length,
        1,
        MvccStore.MAX_KEY_BYTES,
        "the length of the lock's key");
    return LockKeys.ALL;
  }

  private static Kind announce(LeaseCommit commit, LeaseRecord lease, LeaseStep.Announce step) {
    if (!step.overwrites() && commit.get(step.key()) != null) {
      if (!hasValue(commit, step.key(), step.value())) {
        return Kind.LOST;
      }
      Attachment present = commit.attachment(step.key());
      if (present != null && commit.isCurrent(present)) {
        return Kind.DONE; // a successor may have it, and keeps it
      }
    }
    if (commit.isLocked(step.key())) {
      return Kind.LOCKED;
    }
    commit.attach(step.key(), step.value(), lease, step.entry(), 0);
    return Kind.DONE;
  }

  /* Withdraws a value that the lease does not keep, so that the value need not wait to expire. */
  private static Kind withdraw(LeaseCommit commit, LeaseStep.Withdraw step) {
    if (commit.attachment(step.key()) == null && hasValue(commit, step.key(), step.value())) {
      if (commit.isLocked(step.key())) {
        return Kind.LOCKED;
      }
      commit.delete(step.key());
    }
    return Kind.DONE;
  }

  private static boolean hasValue(LeaseCommit commit, byte[] key, byte[] value) {
    return !commit.isLarge(key) && Arrays.equals(commit.get(key), value);
  }

  /* False if a prepared transaction locks the key. */
  private boolean free(LeaseCommit commit, Attachment attachment) {
    if (!commit.isCurrent(attachment)) {
      commit.detach(attachment);
    } else if (commit.isLocked(attachment.key())) {
      return false;
    } else {
      grants(commit).free(attachment);
    }
    return true;
  }

  // ---- ends ----------------------------------------------------------------------------------

  /** Notes a lease or an unsettled lock that is due, for {@link #endDue}. */
  void due(byte[] record) {
    dueRecords.add(record);
  }

  /** Ends the due leases that have expired, and serves the due locks, in one commit. */
  void endDue(long hint) {
    if (dueRecords.isEmpty() || batch.lastCommitTs() == Long.MAX_VALUE) {
      return;
    }
    long now = Math.max(batch.lastCommitTs() + 1, hint);
    LeaseCommit commit = new LeaseCommit(batch, validation, spans, now);
    List<LeaseRecord> over = new ArrayList<>();
    for (byte[] record : dueRecords) {
      LeaseRecord lease =
          record[0] == RecordKeys.LEASE ? commit.find(RecordKeys.leaseOf(record)) : null;
      if (lease != null && !lease.hasEnded() && now < endOf(lease)) {
        lookAgain(lease, endOf(lease));
      } else if (lease != null) {
        over.add(lease);
        if (!lease.hasEnded() && lease.keys > 0) {
          expired.add(new ExpiredLease(lease.owner, lease.timeToLiveMillis, lease.keys));
        }
      }
    }
    end(commit, over);
    dueRecords.stream()
        .filter(record -> record[0] == RecordKeys.UNSETTLED_LOCK)
        .forEach(grants(commit)::settle);
    dueRecords.clear();
    commit.write(commits);
  }

  /**
   * The time of the log leaps, while no time passes for the owners: their leases end as much later.
   */
  void leap(long from, long to) {
    long millis = LogTime.millisOf(to) - LogTime.millisOf(from);
    if (millis <= SHORT_LEAP_MILLIS || totals.leases() == 0) {
      return;
    }
    LeaseCommit commit = new LeaseCommit(batch, validation, spans, from);
    for (KeyValue record : batch.scanRecords(RecordKeys.all(RecordKeys.LEASE), totals.leases())) {
      LeaseRecord lease =
          commit.open(RecordKeys.leaseOf(record.key()), LeaseState.decode(record.value()));
      if (!lease.hasEnded()) {
        lease.expireAt = LogTime.after(endOf(lease), millis);
      }
    }
    commit.write(commits);
  }

  private long endOf(LeaseRecord lease) {
    long grace = Math.min(lease.timeToLiveMillis, InterpreterLimits.LEASE_GRACE_MILLIS);
    return Math.max(lease.expireAt, LogTime.after(totals.termTs(), grace));
  }

  private void end(LeaseCommit commit, List<LeaseRecord> leases) {
    List<byte[]> keys = new ArrayList<>();
    for (LeaseRecord lease : leases) {
      lease.expireAt = 0;
      keys.addAll(commit.keysOf(lease));
    }
    for (boolean seats : new boolean[] {false, true}) { // no seat goes to a ticket that is ending
      for (byte[] key : keys) {
        Attachment attachment =
            LockKeys.SEATS.contains(key) == seats ? commit.attachment(key) : null;
        var _ = attachment != null && free(commit, attachment);
      }
    }
    for (LeaseRecord lease : leases) {
      if (lease.keys == 0) {
        commit.remove(lease);
        totals.removeLease();
      } else {
        lookAgain(lease, LogTime.after(commit.now(), LockGrants.POLL_MILLIS));
      }
    }
  }

  List<ExpiredLease> expired() {
    return expired;
  }

  // ---- changes by others ---------------------------------------------------------------------

  /** Detaches the seats and tickets that the last request has written or deleted. */
  void detachOverwritten() {
    List<KeyRange> changed = commits.takeLockKeys();
    if (changed.isEmpty() || totals.leases() == 0) {
      return;
    }
    LeaseCommit commit = new LeaseCommit(batch, validation, spans, batch.lastCommitTs());
    for (KeyRange keys : changed) {
      for (Attachment attachment : commit.attachments(keys, Integer.MAX_VALUE)) {
        if (!commit.isCurrent(attachment)) {
          detach(commit, attachment);
          SeatKey seat = SeatKey.decode(attachment.key());
          if (seat != null) {
            grants(commit).unsettle(seat.lock());
          }
        }
      }
    }
    commit.write(commits);
  }

  private static void detach(LeaseCommit commit, Attachment attachment) {
    commit.detach(attachment);
    UUID entry = attachment.entry();
    commit.leaseOf(attachment).notice(StepResult.of(entry, Kind.DETACHED));
  }

  /** Why the range cannot be given away now; null if it can. */
  @Nullable Outcome refusalOfMove(KeyRange range, long now) {
    return totals.leases() > 0 && hasLockKeys(range)
        ? validation.ofWriteRange(LockKeys.ALL, now)
        : null;
  }

  private static boolean hasLockKeys(KeyRange range) {
    return !range.intersection(LockKeys.ALL).isEmpty();
  }

  /** Gives an expiry to the attached keys of a range that is given away at this timestamp. */
  void detachMoved(KeyRange range, long now) {
    if (totals.leases() == 0) {
      return;
    }
    LeaseCommit commit = new LeaseCommit(batch, validation, spans, now);
    for (KeyRange keys : hasLockKeys(range) ? List.of(range, LockKeys.ALL) : List.of(range)) {
      for (Attachment attachment : commit.attachments(keys, Integer.MAX_VALUE)) {
        byte[] value = commit.isCurrent(attachment) ? commit.get(attachment.key()) : null;
        if (value != null) {
          long expireAt = LogTime.after(now, commit.leaseOf(attachment).timeToLiveMillis);
          commit.put(new Mutation.Put(attachment.key(), value, expireAt));
        }
        detach(commit, attachment);
      }
    }
    commit.write(commits);
  }
}
