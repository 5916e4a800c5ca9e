// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.Update;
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

/**
 * The keys that a command may change, and how far it may move the time, as far as the command alone
 * tells. Expiries and the ends of leases follow from the time. Immutable.
 *
 * <p>Every command counts as changing the keys of locks: a seat may pass on in any of them. A kind
 * of request that is not listed here may change everything.
 */
public final class Footprint {
  /** Of a command about which nothing is known. */
  public static final Footprint EVERYTHING = new Footprint(KeyRange.all());

  private static final int KEY_OVERHEAD = 32;

  private final List<byte[]> keys = new ArrayList<>(); // sorted
  private final List<KeyRange> ranges = new ArrayList<>();
  private final List<TransactionId> commits = new ArrayList<>();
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
    for (Request request : command.requests()) {
      if (!footprint.add(request)) {
        return EVERYTHING;
      }
    }
    footprint.keys.sort(Arrays::compareUnsigned);
    return footprint;
  }

  /* False if the request may change everything. */
  private boolean add(Request request) {
    if (request instanceof Request.Once once) {
      return add(once.request());
    } else if (request instanceof Request.Write write) {
      add(write.mutations(), write.updates());
    } else if (request instanceof Request.OnePhase onePhase) {
      add(onePhase.transaction());
    } else if (request instanceof Request.Prepare prepare) {
      add(prepare.transaction()); // another group may show the transaction before this one commits
    } else if (request instanceof Request.Commit commit) {
      commits.add(commit.id());
    } else if (request instanceof Request.Decide decide) {
      commits.add(decide.id());
    } else if (request instanceof Request.DeletePrefix delete) {
      ranges.add(KeyRange.prefix(delete.prefix()));
    } else if (request instanceof Request.Received received) {
      add(received.mutations(), List.of());
    } else if (request instanceof Request.FinishUpload finish) {
      keys.add(finish.key());
    } else if (request instanceof Request.Clock clock) {
      time = Math.max(time, clock.atLeast());
    } else if (request instanceof Request.Watermark raise) {
      watermark = Math.max(watermark, raise.minRetainedTs());
    } else if (request instanceof Request.Lease lease) {
      return !lease.batch().ends() && isOfLocks(lease);
    } else {
      return changesNoKey(request);
    }
    return true;
  }

  private void add(TransactionRequest transaction) {
    add(transaction.mutations(), transaction.updates());
    transaction.copies().forEach(copy -> keys.add(copy.key()));
  }

  private void add(List<Mutation> mutations, List<Update> updates) {
    mutations.forEach(mutation -> keys.add(mutation.key()));
    updates.forEach(update -> keys.add(update.key()));
  }

  private static boolean isOfLocks(Request.Lease lease) {
    return lease.batch().steps().stream()
        .allMatch(
            step ->
                step instanceof LeaseStep.Acquire
                    || step instanceof LeaseStep.Keep
                    || step instanceof LeaseStep.Release);
  }

  private static boolean changesNoKey(Request request) {
    return request instanceof Request.KeepAlive
        || request instanceof Request.OpenSession
        || request instanceof Request.CloseSession
        || request instanceof Request.Fence
        || request instanceof Request.Watermark
        || request instanceof Request.Abort
        || request instanceof Request.Settled
        || request instanceof Request.ReadLeaseHolders
        || request instanceof Request.Upload
        || request instanceof Request.UploadParts
        || request instanceof Request.AbortUpload;
  }

  /**
   * Whether a request may give a value an expiry. Cheap enough for each request that is applied.
   */
  public static boolean maySetExpiry(Request request) {
    if (request instanceof Request.Once once) {
      return maySetExpiry(once.request());
    } else if (request instanceof Request.Write write) {
      return setExpiry(write.mutations(), write.updates());
    } else if (request instanceof Request.OnePhase onePhase) {
      return setExpiry(onePhase.transaction().mutations(), onePhase.transaction().updates());
    } else if (request instanceof Request.Prepare prepare) {
      return setExpiry(prepare.transaction().mutations(), prepare.transaction().updates());
    }
    return !(request instanceof Request.Lease
        || request instanceof Request.DeletePrefix
        || request instanceof Request.Clock
        || changesNoKey(request));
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
    if (!(request instanceof Request.Lease lease)) {
      return Long.MAX_VALUE;
    } else if (!isOfLocks(lease)) {
      return 0;
    }
    return lease.batch().ends() && outcome instanceof Outcome.Leased ended
        ? LogTime.after(ended.reply().commitTs(), LockGrants.POLL_MILLIS)
        : Long.MAX_VALUE;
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
