// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseStep;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * The keys that a command may change, and how far it may move the time, as far as the command alone
 * tells. Expiries and the ends of leases follow from the time. Immutable.
 *
 * <p>Every command counts as changing the keys of locks: a seat may pass on in any of them.
 */
public final class Footprint {
  /** Of a command about which nothing is known. */
  public static final Footprint EVERYTHING = new Footprint(KeyRange.all());

  private static final int KEY_OVERHEAD = 32;
  private static final BiConsumer<Footprint, Request> NO_KEY = (to, request) -> {};
  private static final BiConsumer<Footprint, Request> ALL_KEYS = Footprint::addAllKeys;

  /** What each kind of request adds. A test fails while a kind is missing. */
  static final Map<Class<? extends Request>, BiConsumer<Footprint, Request>> KINDS =
      Map.ofEntries(
          kind(Request.Once.class, (to, once) -> to.add(once.request())),
          kind(Request.Write.class, (to, write) -> to.add(write.mutations(), write.updates())),
          kind(Request.OnePhase.class, (to, one) -> to.add(one.transaction())),
          // Another group may show the transaction before this one commits it.
          kind(Request.Prepare.class, (to, prepare) -> to.add(prepare.transaction())),
          kind(Request.Commit.class, (to, commit) -> to.commits.add(commit.id())),
          kind(Request.Decide.class, (to, decide) -> to.commits.add(decide.id())),
          kind(
              Request.DeletePrefix.class,
              (to, delete) -> to.ranges.add(KeyRange.prefix(delete.prefix()))),
          kind(Request.Received.class, (to, received) -> to.add(received.mutations(), List.of())),
          kind(Request.FinishUpload.class, (to, finish) -> to.keys.add(finish.key())),
          kind(Request.Clock.class, (to, clock) -> to.time = Math.max(to.time, clock.atLeast())),
          kind(
              Request.Watermark.class,
              (to, raise) -> to.watermark = Math.max(to.watermark, raise.minRetainedTs())),
          kind(Request.Lease.class, (to, lease) -> to.add(lease.batch())),
          Map.entry(Request.OpenSession.class, NO_KEY),
          Map.entry(Request.KeepAlive.class, NO_KEY),
          Map.entry(Request.CloseSession.class, NO_KEY),
          Map.entry(Request.Fence.class, NO_KEY),
          Map.entry(Request.Abort.class, NO_KEY),
          Map.entry(Request.Settled.class, NO_KEY),
          Map.entry(Request.ReadLeaseHolders.class, NO_KEY),
          Map.entry(Request.ChangeOwners.class, NO_KEY),
          Map.entry(Request.Erase.class, NO_KEY),
          Map.entry(Request.Upload.class, NO_KEY),
          Map.entry(Request.UploadParts.class, NO_KEY),
          Map.entry(Request.ReplaceUpload.class, NO_KEY),
          Map.entry(Request.AbortUpload.class, NO_KEY),
          // Its keys are in an upload, not in the command.
          Map.entry(Request.Staged.class, ALL_KEYS),
          // These decide whether and where a read may be answered.
          Map.entry(Request.Routes.class, ALL_KEYS),
          Map.entry(Request.HandOver.class, ALL_KEYS),
          Map.entry(Request.RaiseLevel.class, ALL_KEYS),
          Map.entry(Request.BeginHistory.class, ALL_KEYS));

  private final List<byte[]> keys = new ArrayList<>(); // sorted
  private final List<KeyRange> ranges = new ArrayList<>();
  private final List<TransactionId> commits = new ArrayList<>();
  private final List<UUID> closedLeases = new ArrayList<>();
  private long time;
  private int steps;
  private long watermark;

  private Footprint(KeyRange range) {
    ranges.add(range);
  }

  public static Footprint of(Command command) {
    Footprint footprint = new Footprint(LockKeys.ALL);
    footprint.time = command.clockHint();
    footprint.steps = command.requests().size() + 1; // leases end in a commit of their own
    command.requests().forEach(footprint::add);
    footprint.keys.sort(Arrays::compareUnsigned);
    return footprint;
  }

  private static <R extends Request> Map.Entry<Class<R>, BiConsumer<Footprint, Request>> kind(
      Class<R> kind, BiConsumer<Footprint, ? super R> adds) {
    return Map.entry(kind, (to, request) -> adds.accept(to, kind.cast(request)));
  }

  private void addAllKeys(Request unused) {
    ranges.add(KeyRange.all());
  }

  private void add(Request request) {
    KINDS.getOrDefault(request.getClass(), ALL_KEYS).accept(this, request);
  }

  private void add(LeaseBatch batch) {
    if (batch.ends()) {
      closedLeases.add(batch.lease());
    }
    for (LeaseStep step : batch.steps()) {
      if (step instanceof LeaseStep.Announce announce) {
        keys.add(announce.key());
      } else if (step instanceof LeaseStep.Withdraw withdraw) {
        keys.add(withdraw.key());
      } else if (!isOfLock(step)) {
        ranges.add(KeyRange.all());
      }
    }
  }

  private void add(TransactionRequest transaction) {
    add(transaction.mutations(), transaction.updates());
    transaction.copies().forEach(copy -> keys.add(copy.key()));
  }

  private void add(List<Mutation> mutations, List<Update> updates) {
    mutations.forEach(mutation -> keys.add(mutation.key()));
    updates.forEach(update -> keys.add(update.key()));
  }

  private static boolean isOfLock(LeaseStep step) {
    return step instanceof LeaseStep.Acquire
        || step instanceof LeaseStep.Keep
        || step instanceof LeaseStep.Release;
  }

  /**
   * Whether a request may give a value an expiry. Cheap enough for each request that is applied.
   */
  public static boolean maySetExpiry(Request request) {
    return switch (request) {
      case Request.Once once -> maySetExpiry(once.request());
      case Request.Write write -> setExpiry(write.mutations(), write.updates());
      case Request.OnePhase onePhase ->
          setExpiry(onePhase.transaction().mutations(), onePhase.transaction().updates());
      case Request.Prepare prepare ->
          setExpiry(prepare.transaction().mutations(), prepare.transaction().updates());
      case Request.Lease _, Request.DeletePrefix _, Request.Clock _, Request.Watermark _ -> false;
      default -> !NO_KEY.equals(KINDS.get(request.getClass()));
    };
  }

  private static boolean setExpiry(List<Mutation> mutations, List<Update> updates) {
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Put put
          && (put.expireAt() != 0 || put.timeToLiveMillis() != 0)) {
        return true;
      }
    }
    for (Update update : updates) {
      if (update.timeToLiveMillis() != 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * The earliest time at which a lease may lose a key that belongs to no lock, as far as this
   * request has caused that. The end of a lease leaves a key for later if a transaction locks it.
   */
  public static long firstLeaseEnd(Request request, Outcome outcome) {
    if (!(request instanceof Request.Lease lease) || !(outcome instanceof Outcome.Leased done)) {
      return Long.MAX_VALUE;
    }
    LeaseBatch batch = lease.batch();
    if (batch.ends()) {
      return LogTime.after(done.reply().commitTs(), LockGrants.POLL_MILLIS);
    }
    return batch.steps().stream().allMatch(Footprint::isOfLock)
        ? Long.MAX_VALUE
        : LogTime.after(done.reply().commitTs(), batch.timeToLiveMillis());
  }

  public boolean touches(byte[] key) {
    for (KeyRange range : ranges) {
      if (range.contains(key)) {
        return true;
      }
    }
    return search(key) >= 0;
  }

  public boolean touches(KeyRange read) {
    for (KeyRange range : ranges) {
      if (!range.intersection(read).isEmpty()) {
        return true;
      }
    }
    byte[] start = read.start();
    int found = start == null ? 0 : search(start);
    int first = found < 0 ? -found - 1 : found;
    return first < keys.size() && read.contains(keys.get(first));
  }

  private int search(byte[] key) {
    return Collections.binarySearch(keys, key, Arrays::compareUnsigned);
  }

  /** The prepared transactions that the command may commit. It does not name their keys. */
  public List<TransactionId> commits() {
    return commits;
  }

  /** The leases that the command ends. It does not name their keys. */
  public List<UUID> closedLeases() {
    return closedLeases;
  }

  /** The command may make the timestamps below this one unreadable. */
  public long watermark() {
    return watermark;
  }

  /** A bound on the time of the log after the command, from a bound on the time before it. */
  public long timeAfter(long before) {
    return Math.min(Math.max(before, time), Long.MAX_VALUE - steps) + steps;
  }

  /** About how much heap this object takes. */
  public long bytes() {
    return keys.stream().mapToLong(key -> key.length + KEY_OVERHEAD).sum() + 8L * KEY_OVERHEAD;
  }
}
