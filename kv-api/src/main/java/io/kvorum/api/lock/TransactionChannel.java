// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Guard;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.Transaction;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.lock.StepResult.Kind;
import io.kvorum.api.internal.time.HostTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Carries out steps in transactions, where no state machine keeps the lease. Each key gets the
 * lease's time to live, so each entry is renewed by a step of its own.
 *
 * <p>The renewals of one group share a transaction, because they write only keys that no rival
 * writes. Every other step may conflict, and runs alone.
 */
final class TransactionChannel implements Channel {

  private static final int MAX_ALONE = 64;
  private static final int SHARED_BYTES = 1 << 20;

  private final LeaseRenewer renewer;
  private final ReplicatedKv kv;
  private final LeaseLog log;
  private final LockTable table;
  private final Map<Lane, Deque<Entry>> renewals = new HashMap<>();
  private final Set<Lane> renewing = new HashSet<>();
  private final Deque<Entry> others = new ArrayDeque<>();

  private int alone;

  /** Renewals that fail together. A guard may read in another group, which may be lost alone. */
  private record Lane(String group, boolean isGuarded) {}

  TransactionChannel(LeaseRenewer renewer, ReplicatedKv kv, LeaseLog log) {
    this.renewer = renewer;
    this.kv = kv;
    this.log = log;
    this.table = new LockTable(renewer.timeToLive, renewer.origin);
  }

  @Override
  public void add(Entry entry) {
    if (isRenewal(entry)) {
      renewals.computeIfAbsent(laneOf(entry), any -> new ArrayDeque<>()).add(entry);
    } else {
      others.add(entry);
    }
    renewer.run(this::send);
  }

  private Lane laneOf(Entry renewed) {
    LeaseStep step = renewed.stay();
    byte[] key =
        step instanceof LeaseStep.Keep keep
            ? new SeatKey(keep.lock(), keep.seat()).encode()
            : ((LeaseStep.Announce) step).key();
    return new Lane(log.holderOf(key), renewed.guard() != null);
  }

  private static boolean isRenewal(Entry entry) {
    LeaseStep step = entry.isLeaving ? null : entry.stay();
    return step instanceof LeaseStep.Keep
        || (step instanceof LeaseStep.Announce announce && !announce.overwrites());
  }

  private void send() {
    renewals.forEach(this::renew);
    while (alone < MAX_ALONE && !others.isEmpty()) {
      Entry entry = others.remove();
      if (renewer.has(entry)) {
        alone++;
        transact(kv, List.of(entry), () -> alone--);
      }
    }
  }

  private void renew(Lane lane, Deque<Entry> due) {
    List<Entry> shared = new ArrayList<>();
    long bytes = 0;
    while (!renewing.contains(lane)
        && !due.isEmpty()
        && shared.size() < LeaseBatch.MAX_STEPS
        && bytes < SHARED_BYTES) {
      Entry entry = due.remove();
      (isRenewal(entry) ? shared : others).add(entry); // one that was removed is leaving
      bytes += entry.stay() instanceof LeaseStep.Announce announce ? announce.value().length : 0;
    }
    if (!shared.isEmpty()) {
      renewing.add(lane);
      transact(
          kv.withTimeout(renewer.timeToLive.dividedBy(4)), shared, () -> renewing.remove(lane));
    }
  }

  /* For a claim that may queue. The timestamp of its transaction would need all groups. 0: none. */
  private CompletableFuture<Long> timeOfQueue(ReplicatedKv store, LeaseStep step) {
    return step instanceof LeaseStep.Acquire acquire && acquire.waits()
        ? store.readTimestampAsync(LockKeys.queue(acquire.lock(), 0), ReadOptions.linearizable())
        : CompletableFuture.completedFuture(0L);
  }

  private void transact(ReplicatedKv store, List<Entry> entries, Runnable freePlace) {
    List<LeaseStep> steps = entries.stream().map(renewer::stepOf).toList();
    AtomicReference<HostTime> begun = new AtomicReference<>();
    AtomicLong commitTs = new AtomicLong();
    AtomicReference<List<StepResult>> lastRun = new AtomicReference<>(List.of());
    CompletableFuture<?> _ =
        LeaseRenewer.caught(() -> timeOfQueue(store, steps.get(0)))
            .thenCompose(queueTs ->
                AsyncCall.answerOf(
                    store.transactAsync(tx -> {
                      begun.set(renewer.now());
                      tx.onCommit(commit -> commitTs.set(commit.timestamp()));
                      List<StepResult> results = new ArrayList<>();
                      for (int i = 0; i < steps.size(); i++) {
                        results.add(carryOut(tx, steps.get(i), entries.get(i), queueTs));
                      }
                      lastRun.set(results);
                      return results;
                    })))
            .exceptionallyCompose(error -> fenced(store, LeaseRenewer.cause(error)))
            .whenComplete((results, error) ->
                renewer.run(() -> {
                  freePlace.run();
                  if (results == null) {
                    failed(
                        entries, Objects.requireNonNull(lastRun.get()), LeaseRenewer.cause(error));
                  } else {
                    answered(
                        entries,
                        steps,
                        results,
                        Objects.requireNonNull(begun.get()),
                        commitTs.get());
                  }
                  send();
                }));
  }

  /* After this call, a commit in doubt is in the store, or never will be. */
  private static <T> CompletableFuture<T> fenced(ReplicatedKv store, RuntimeException why) {
    CompletableFuture<?> settled =
        why instanceof OutcomeUnknownException unknown && unknown.requestId().isPresent()
            ? LeaseRenewer.caught(() -> store.outcomeOfAsync(unknown.requestId().get()))
            : CompletableFuture.completedFuture(null);
    return settled.handle((outcome, error) -> {
      throw why;
    });
  }

  private void failed(List<Entry> entries, List<StepResult> lastRun, RuntimeException why) {
    if (entries.get(0).guard() == null || renewer.mayPass(why)) { // else the guard has refused
      renewer.noteTrouble(why);
    }
    if (why instanceof OutcomeUnknownException && !lastRun.isEmpty()) {
      entries.get(0).mayHave(lastRun.get(0)); // a claim runs alone
    }
    entries.forEach(entry -> renewer.failed(entry, why));
  }

  private void answered(
      List<Entry> entries,
      List<LeaseStep> steps,
      List<StepResult> results,
      HostTime begun,
      long ts) {
    Validity validity = new Validity(renewer::now).renewed(begun, renewer.timeToLive, ts);
    for (int i = 0; i < entries.size(); i++) {
      StepResult result = results.get(i);
      if (result.kind() == Kind.HELD) {
        result = StepResult.held(result.entry(), result.seat(), ts);
      }
      renewer.answered(entries.get(i), steps.get(i), result, validity, false);
    }
  }

  private StepResult carryOut(Transaction tx, LeaseStep step, Entry entry, long queueTs) {
    Guard guard = entry.guard();
    switch (step) {
      case LeaseStep.Acquire acquire -> {
        return table.acquire(tx, acquire, queueTs);
      }
      case LeaseStep.Keep keep -> {
        return table.keep(tx, keep);
      }
      case LeaseStep.Release release -> table.release(tx, release);
      case LeaseStep.Withdraw withdraw -> {
        if (hasValue(tx, withdraw.key(), withdraw.value()) && stands(guard, tx)) {
          tx.delete(withdraw.key());
        }
      }
      case LeaseStep.Announce announce -> {
        if (announce.overwrites() && guard != null) {
          guard.check(tx); // its exception is for the caller
        } else if (!announce.overwrites() && !(isOwn(tx, announce) && stands(guard, tx))) {
          return StepResult.of(step.entry(), Kind.LOST);
        }
        // An absent key may have had the successor's value, which an earlier one must not follow.
        if (announce.overwrites() || tx.get(announce.key()) != null || !entry.isReplaced) {
          tx.put(announce.key(), announce.value(), renewer.timeToLive);
        }
      }
    }
    return StepResult.of(step.entry(), Kind.DONE);
  }

  private static boolean isOwn(Transaction tx, LeaseStep.Announce step) {
    try {
      byte[] found = tx.get(step.key());
      return found == null || Arrays.equals(found, step.value());
    } catch (LargeValueException e) {
      return false;
    }
  }

  private static boolean hasValue(Transaction tx, byte[] key, byte[] value) {
    try {
      return Arrays.equals(tx.get(key), value);
    } catch (LargeValueException e) {
      return false;
    }
  }

  /* The transaction may be shared, so only an error of the store ends it. */
  private static boolean stands(@Nullable Guard guard, Transaction tx) {
    try {
      if (guard != null) {
        guard.check(tx);
      }
      return true;
    } catch (TryLaterException | ReadTimestampCompactedException | StoreFailedException e) {
      throw e;
    } catch (Exception e) { // a guard may throw a checked exception undeclared
      return false;
    }
  }
}
