// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Carries out commands on one batch of the store. Pure: its writes and replies depend on the batch
 * and the commands alone, so replicas that are fed the same log hold the same bytes. It reads no
 * clock, random source or environment, starts no thread and does no I/O of its own. One thread; of
 * no use once the batch has ended.
 *
 * <p>A refusal is an {@link Outcome}, and leaves the data as it was before that request. Anything
 * that the store throws besides its refusals is a failure of the replica and goes to the caller.
 */
public final class Interpreter {

  private final RaftBatch batch;
  private final Totals totals;
  private final DueRecords due;
  private final Reservations reservations;
  private final Transactions transactions;
  private final Validation validation;
  private final Sessions sessions;
  private final CommitRecords commits;
  private final SharedUploads shared;
  private final Uploads uploads;
  private final Updates updates;
  private final LargeSweep sweep;
  private final HandOvers handOvers;
  private final Leases leases;
  private final List<Span> spans = new ArrayList<>();
  private boolean hasChangedRoutes;
  private boolean hasErased;
  private int prefixDeletes;

  /** One interpreter serves all commands that go into the batch, and caches its lookups. */
  public Interpreter(RaftBatch batch) {
    this.batch = batch;
    this.totals = new Totals(batch);
    this.due = new DueRecords(batch, totals);
    Locks locks = new Locks(batch);
    this.commits = new CommitRecords(batch);
    this.shared = new SharedUploads(batch, commits);
    this.reservations = new Reservations(batch, totals);
    this.transactions = new Transactions(batch, totals, locks, due, shared, reservations);
    this.validation = new Validation(batch, totals, locks, transactions, reservations);
    this.sessions = new Sessions(batch, totals, due);
    this.handOvers = new HandOvers(batch, totals, locks, transactions);
    this.uploads = new Uploads(batch, totals, due, validation, handOvers, commits, shared);
    this.leases = new Leases(batch, totals, due, commits, validation, handOvers, spans::add);
    this.updates = new Updates(batch);
    this.sweep = new LargeSweep(batch, shared);
  }

  /**
   * Carries out all requests of the command, in order; one outcome for each.
   *
   * @param position of the entry that holds the command
   */
  public List<Outcome> interpret(LogPosition position, Command command) {
    return interpret(position, command, Long.MAX_VALUE);
  }

  /**
   * Carries out requests up to a timestamp, and stops before the first request that commits above
   * it. One outcome for each request before that.
   */
  public List<Outcome> interpret(LogPosition position, Command command, long upTo) {
    reservations.at(command.clockHint());
    boolean follows = command.followsTo().isPresent();
    long hint =
        follows || command.clockHint() == 0 // no change of a key, or no leader's command
            ? command.clockHint()
            : Math.max(command.clockHint(), totals.ceiling().lowestFor(position.term()));
    if (!isWithin(command.requests().get(0), hint, upTo)) {
      return List.of();
    }
    if (!follows) { // else the hint may be long before the leader's clock
      totals.term(position.term(), Math.max(batch.lastCommitTs(), hint));
      due.take(Math.max(batch.lastCommitTs(), hint), record -> lookAt(record, hint));
      leases.endDue(hint);
    }
    List<Outcome> outcomes = new ArrayList<>(command.requests().size());
    for (Request request : command.requests()) {
      if (!isWithin(request, hint, upTo)) {
        break;
      }
      outcomes.add(interpret(position, request, hint));
      leases.detachOverwritten();
    }
    sessions.write();
    commits.write();
    batch.advanceTo(hint); // time passes, even if requests are refused
    return outcomes;
  }

  /** Whether a command has replaced the catalog of routes. */
  public boolean hasChangedRoutes() {
    return hasChangedRoutes;
  }

  /** Whether this batch has a step of an erasure. */
  public boolean hasErased() {
    return hasErased;
  }

  /** How many prefix deletes this batch has. */
  public int prefixDeletes() {
    return prefixDeletes;
  }

  /** The leases that have expired with keys in this batch. */
  public List<ExpiredLease> expiredLeases() {
    return leases.expired();
  }

  /**
   * Notes the timestamps that the next command leaps over, as the first of its term.
   *
   * @return false if the command walks towards the present, so that the next one leaps the rest
   */
  public boolean beginsTerm(Command command) {
    long to = command.clockHint();
    for (Request request : command.requests()) {
      to = request instanceof Request.Clock clock ? Math.max(to, clock.atLeast()) : to;
    }
    long from = Math.max(batch.lastCommitTs(), totals.ceiling().ts());
    if (batch.lastCommitTs() > 0 && from < to) {
      spans.add(new Span(Span.Kind.SKIPPED, from, to));
    }
    return to == command.clockHint() || command.followsTo().isPresent();
  }

  /** The spans of this batch. */
  public List<Span> spans() {
    return spans;
  }

  private boolean isWithin(Request request, long hint, long upTo) {
    long atLeast = request instanceof Request.Clock clock ? clock.atLeast() : 0;
    return upTo == Long.MAX_VALUE
        || (batch.lastCommitTs() < upTo && Math.max(atLeast, hint) <= upTo);
  }

  private void lookAt(byte[] record, long hint) {
    long now = Math.max(batch.lastCommitTs(), hint);
    if (record[0] == RecordKeys.SESSION) {
      sessions.due(RecordKeys.sessionOf(record), now);
    } else if (record[0] == RecordKeys.UPLOAD || record[0] == UploadKeys.BLOBS.space()) {
      uploads.due(RecordKeys.uploadOf(record), now);
    } else if (record[0] == RecordKeys.LEASE || record[0] == RecordKeys.UNSETTLED_LOCK) {
      leases.due(record);
    } else {
      transactions.due(RecordKeys.transactionOf(record), now);
    }
  }

  private Outcome interpret(LogPosition position, Request request, long hint) {
    long last = batch.lastCommitTs();
    if (last == Long.MAX_VALUE) {
      return new Outcome.Invalid(
          "no commit timestamp is left: the last one is " + last + ", the highest there is");
    }
    long now = Math.max(last + 1, hint);
    try {
      return request instanceof Request.Once once
          ? sessions.once(once, position, now, () -> carryOut(position, once.request(), now))
          : carryOut(position, request, now);
    } catch (InvalidArgumentException e) {
      return new Outcome.Invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Carries out a request without its session. */
  private Outcome carryOut(LogPosition position, Request request, long now) {
    try {
      return switch (request) {
        case Request.Write write ->
            write.updates().isEmpty() ? write(write, now) : update(write, now);
        case Request.DeletePrefix delete -> deletePrefix(delete, now);
        case Request.OnePhase onePhase -> onePhase(onePhase, now);
        case Request.Prepare prepare -> prepare(prepare, now);
        case Request.Commit commit -> transactions.commit(commit.id(), now);
        case Request.Decide decide -> transactions.decide(decide, now);
        case Request.Abort abort -> transactions.abort(abort.id(), now);
        case Request.Settled settled -> transactions.settled(settled.ids(), now);
        case Request.Routes routes -> routes(routes, now);
        case Request.HandOver handOver -> handOver(handOver, now);
        case Request.Lease lease -> leases.carryOut(lease.batch(), position.term(), now);
        case Request.Received received -> received(received, now);
        case Request.OpenSession open -> sessions.open(open, now);
        case Request.KeepAlive keepAlive -> sessions.keepAlive(keepAlive.session(), now);
        case Request.CloseSession close -> sessions.close(close.session(), now);
        case Request.Watermark watermark -> watermark(watermark.minRetainedTs(), now);
        case Request.Clock clock -> clock(clock, position.term(), now);
        case Request.RaiseLevel raise -> raiseLevel(raise.level(), now);
        case Request.BeginHistory begin -> Lineage.begin(batch, begin, position, now);
        case Request.Upload upload -> uploads.add(upload, now);
        case Request.UploadParts upload ->
            uploads.addBlobs(
                upload.upload(), upload.first(), upload.parts(), upload.idleMillis(), now);
        case Request.FinishUpload finish -> uploads.finish(finish, now);
        case Request.ReplaceUpload replace -> uploads.replace(replace, now);
        case Request.AbortUpload abort -> uploads.abort(abort.upload(), now);
        case Request.Staged staged -> {
          Request inner = uploads.take(staged, now);
          yield inner == null ? new Outcome.UploadUnknown() : carryOut(position, inner, now);
        }
        case Request.ReadLeaseHolders holders ->
            HoldersRecord.replace(batch, holders, position.term(), now);
        case Request.ChangeOwners change -> OwnerRecords.change(batch, change, now);
        case Request.Erase erase -> {
          hasErased = true;
          yield Erasures.step(batch, erase, handOvers.holdings(), position.index(), now);
        }
        // As the outcome of its sequence it does what it is for.
        case Request.Fence _ -> new Outcome.Fenced();
        default ->
            throw new IllegalArgumentException(
                "internal error: a request is nested inside another request: " + request);
      };

    } catch (InvalidArgumentException e) {
      return new Outcome.Invalid(String.valueOf(e.getMessage()));
    }
  }

  private Outcome write(Request.Write write, long now) {
    if (write.mutations().isEmpty()) {
      return new Outcome.Invalid("a write needs at least one mutation");
    }
    Outcome refusal = handOvers.ofWrites(write.mutations());
    refusal = refusal == null ? validation.ofWrites(write.mutations(), now) : refusal;
    if (refusal == null) {
      // Nothing was read before, so the start is the commit itself: no version is newer.
      batch.applyMutationsRaft(write.mutations(), List.of(), now, now);
      commits.written(write.mutations(), now);
    }
    return refusal == null ? new Outcome.Committed(now) : refusal;
  }

  private Outcome update(Request.Write write, long now) {
    InterpreterLimits.between(
        write.updates().size(), 1, InterpreterLimits.WRITE_UPDATES, "the number of updates");
    List<Mutation> touched = new ArrayList<>(write.mutations());
    touched.addAll(Updates.asWrites(write.updates()));
    Outcome refusal = handOvers.ofWrites(touched);
    refusal = refusal == null ? validation.ofWrites(touched, now) : refusal;
    if (refusal != null) {
      return refusal;
    }
    Updates.Effect effect = updates.of(write.mutations(), write.updates(), now);
    boolean writes = !effect.mutations().isEmpty();
    if (writes) {
      batch.applyMutationsRaft(effect.mutations(), List.of(), now, now);
      commits.written(effect.mutations(), now);
    }
    batch.advanceTo(now); // so that a read can see what the updates have found
    return effect.unmet() == null
        ? new Outcome.Updated(now, writes, effect.numbers())
        : effect.unmet();
  }

  private Outcome deletePrefix(Request.DeletePrefix delete, long now) {
    byte @Nullable [] excluded = delete.excludePrefix();
    Outcome refusal = handOvers.ofRanges(Ranges.ofPrefix(delete.prefix(), excluded));
    refusal = refusal == null ? validation.ofDeletePrefix(delete.prefix(), excluded, now) : refusal;
    if (refusal == null) {
      batch.deletePrefixAtRaft(delete.prefix(), excluded, now);
      commits.prefixDeleted(delete.prefix(), excluded, now);
      prefixDeletes++;
    }
    return refusal == null ? new Outcome.Committed(now) : refusal;
  }

  private Outcome onePhase(Request.OnePhase onePhase, long now) {
    Outcome refusal = handOvers.ofTransaction(onePhase.transaction());
    refusal =
        refusal == null ? validation.ofTransaction(onePhase.transaction(), false, now) : refusal;
    if (refusal == null) {
      TransactionRequest transaction = updates.resolve(onePhase.transaction(), now);
      shared.check(transaction);
      shared.keep(transaction);
      shared.write(transaction, now);
      batch.advanceTo(now);
    }
    return refusal == null ? new Outcome.Committed(now) : refusal;
  }

  private Outcome prepare(Request.Prepare prepare, long now) {
    InterpreterLimits.between(
        prepare.lockMillis(), 0, InterpreterLimits.LOCK_MILLIS, "lockMillis of a prepare");
    Outcome known = transactions.known(prepare, now);
    if (known != null) {
      return known;
    }
    long oldest = LogTime.before(now, InterpreterLimits.TRANSACTION_AGE_MILLIS);
    TransactionRequest checked =
        prepare.isBlind() && FeatureLevel.of(batch) >= Request.BLIND_LEVEL
            ? prepare.transaction().startingAt(now - 1) // no version is newer
            : prepare.transaction();
    if (checked.startTs() < oldest) {
      return new Outcome.StartTooOld(oldest);
    }
    Outcome refusal = handOvers.ofTransaction(checked);
    refusal =
        refusal == null ? validation.ofTransaction(checked, !prepare.decides(), now) : refusal;
    if (refusal != null) {
      return refusal;
    }
    if (totals.prepared() >= InterpreterLimits.PREPARED_TRANSACTIONS) {
      return PreparedLimit.ofPrepared(totals.prepared());
    }
    TransactionRequest transaction = updates.resolve(prepare.transaction(), now);
    shared.check(transaction);
    long lifeMillis =
        prepare.isOfSeveral() && !prepare.decides() ? validation.lifeMillis(transaction, now) : 0;
    return transactions.prepare(
        new Request.Prepare(
            prepare.id(),
            transaction,
            prepare.lockMillis(),
            prepare.participants(),
            prepare.decideBefore()),
        lifeMillis,
        now);
  }

  private Outcome handOver(Request.HandOver request, long now) {
    if (request.step() != Request.HandOver.Step.GIVE || request.ranges().size() != 1) {
      return handOvers.step(request, now);
    }
    KeyRange range = request.ranges().get(0);
    Outcome outcome = leases.refusalOfMove(range, now);
    outcome = outcome == null ? handOvers.step(request, now) : outcome;
    if (outcome instanceof Outcome.Committed given) {
      leases.detachMoved(range, given.commitTs());
    }
    return outcome;
  }

  /* No commit of a user: watchers have seen the commit in the group that hands it over. */
  private Outcome received(Request.Received received, long now) {
    for (Mutation mutation : received.mutations()) {
      Outcome refusal = handOvers.ofReceived(mutation.key(), received.move());
      if (refusal != null) {
        return refusal;
      }
    }
    batch.applyMutationsRaft(received.mutations(), List.of(), now, now);
    return new Outcome.Committed(now);
  }

  private Outcome routes(Request.Routes routes, long now) {
    InterpreterLimits.between(
        routes.content().length, 0, InterpreterLimits.ROUTES_BYTES, "the length of the catalog");
    byte[] key = routes.placement() ? RecordKeys.placement() : RecordKeys.routes();
    byte[] known = batch.getRecord(key);
    long version = known == null ? 0 : ByteBuffer.wrap(known).getLong();
    batch.advanceTo(now);
    if (version != routes.replaced()) {
      return new Outcome.Conflict(ConflictKind.WRITE, key);
    }
    batch.putRecord(
        key,
        ByteBuffer.allocate(Long.BYTES + routes.content().length)
            .putLong(version + 1)
            .put(routes.content())
            .array());
    hasChangedRoutes |= !routes.placement();
    return new Outcome.Committed(now);
  }

  private Outcome raiseLevel(int level, long now) {
    if (level > Request.HISTORY_LEVEL && FeatureLevel.of(batch) < Request.HISTORY_LEVEL) {
      return new Outcome.Invalid("feature level " + level + " needs a group with a history");
    }
    FeatureLevel.raise(batch, level);
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  private Outcome watermark(long minRetainedTs, long now) {
    InterpreterLimits.between(minRetainedTs, 0, now - 1, "minRetainedTs");
    Erasures.Mark reached = Erasures.of(batch).upTo(minRetainedTs);
    if (reached.ts() > batch.minRetainedTs()) {
      sessions.erase(reached.index());
      reservations.erase(reached.ts());
    }
    commits.trim(minRetainedTs);
    batch.setMinRetainedTs(minRetainedTs);
    sweep.step();
    batch.advanceTo(now);
    return new Outcome.Committed(now);
  }

  private Outcome clock(Request.Clock clock, long term, long now) {
    InterpreterLimits.between(clock.atLeast(), 0, Long.MAX_VALUE - 1, "atLeast");
    long then = Math.max(clock.atLeast(), clock.kind().follows() ? batch.lastCommitTs() : now);
    switch (clock.kind()) {
      case OWN -> totals.ceiling(Ceiling.NONE);
      case FOLLOW -> {}
      case LEAP -> leases.leap(now, then);
      case CEILING -> totals.ceiling(new Ceiling(LogTime.after(then, Ceiling.AHEAD_MILLIS), term));
    }
    batch.advanceTo(then);
    return new Outcome.Committed(then);
  }
}
