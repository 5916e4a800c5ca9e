// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static java.util.Objects.requireNonNullElse;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.call.MissedWriteException;
import io.kvorum.raft.internal.net.protocol.ReadKind;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Such a read stays an ordinary linearizable read, so a body can wait for a
 * key, or read what another node has just written for it. The snapshot of the key's group is chosen
 * first. The read therefore lies between snapshot and commit, and if the commit finds the key
 * unchanged, the read has seen the snapshot.
 *
 * A run that commits nothing has no such check. It counts if the group is still at the snapshot.
 * Otherwise the body runs again, pinned: these reads then use the timestamp of the snapshot.
 *
 * A scan is refused only once it passes an own write, so its limit and its index count. A listing
 * shows the state at its start, so a body may write the rows that it streams.
 */

/**
 * The reads that a body makes through the store instead of its {@link io.kvorum.api.Transaction}.
 * They join the transaction's read set, and are refused if they would miss one of its writes. Other
 * threads read too, for {@link CarriedBodies} and for the further pages of a listing. No read joins
 * after {@link #end}.
 */
public final class StoreReads {

  /**
   * A scan whose later pages will name its timestamp.
   *
   * @param followsWrites whether the body had written in the range when the scan began
   */
  private record Listing(KeyRange range, long timestamp, boolean followsWrites) {}

  private record Continuation(StoreId store, StoreReads reads) implements ListingReads.Body {
    @Override
    public <T extends @Nullable Object> T continueListing(Supplier<T> pages) {
      return reads.isInBodysThread() || reads.hasEnded
          ? pages.get()
          : ScopedValue.where(CONTINUED, this).call(pages::get);
    }
  }

  /** Bound while a thread reads a listing of another thread's body. */
  private static final ScopedValue<Continuation> CONTINUED = ScopedValue.newInstance();

  private final Thread bodysThread = Thread.currentThread();
  private final TransactionAttempt run;
  private final boolean isPinned;
  private final Queue<ScanProgress> scans = new ConcurrentLinkedQueue<>();
  private final Deque<Listing> listings = new ConcurrentLinkedDeque<>(); // the newest first
  private volatile boolean hasKeys;
  private volatile boolean hasEnded;

  StoreReads(TransactionAttempt run, boolean isPinned) {
    this.run = run;
    this.isPinned = isPinned;
  }

  /** Notes the read of a key if a body must check it. Returns the options to read with. */
  public static ReadOptions ofKey(StoreId store, byte[] key, ReadOptions options) {
    StoreReads reads = ofCaller(store, options);
    return reads == null ? options : reads.read(key);
  }

  /** As {@link #ofKey}. Returns the keys by the options to read them with. */
  public static Map<ReadOptions, List<byte[]>> ofKeys(
      StoreId store, List<byte[]> keys, ReadOptions options) {
    if (options instanceof ReadOptions.At at) {
      StoreReads listing = ofListing(store);
      if (listing != null) {
        listing.readInListing(keys, at.timestamp());
      }
    }
    StoreReads reads = ofCaller(store, options);
    return reads == null
        ? Map.of(options, keys)
        : keys.stream()
            .collect(Collectors.groupingBy(reads::read, LinkedHashMap::new, Collectors.toList()));
  }

  /** See {@link ListingReads#callersBody}. */
  public static ListingReads.@Nullable Body callersBody(StoreId store, ReadOptions options) {
    StoreReads reads = ofCaller(store, options);
    return reads == null ? null : new Continuation(store, reads);
  }

  /* Those of the body that runs in this thread, if it must check a read with these options. */
  private static @Nullable StoreReads ofCaller(StoreId store, ReadOptions options) {
    if (ReadKind.of(options) != ReadKind.DEFAULT) {
      return null;
    }
    TransactionAttempt run = CurrentTransaction.transactionOf(store);
    return run == null ? CarriedBodies.of(store) : run.storeReads();
  }

  /* As ofCaller, for a further page of a listing, which any thread may read. */
  private static @Nullable StoreReads ofListing(StoreId store) {
    return CONTINUED.isBound() && CONTINUED.get().store == store
        ? CONTINUED.get().reads
        : ofCaller(store, DefaultRead.OPTIONS);
  }

  /** Whether this thread reads for a body on this store. */
  public static boolean isInBody(StoreId store) {
    return ofListing(store) != null;
  }

  /** Begins the read of a range; null if no body must check it. */
  public static @Nullable Scan ofRange(
      StoreId store, KeyRange range, boolean reverse, ReadOptions options) {
    StoreReads reads =
        options instanceof ReadOptions.At ? ofListing(store) : ofCaller(store, options);
    return reads == null || range.isEmpty() ? null : reads.scan(range, reverse, options);
  }

  private synchronized ReadOptions read(byte[] key) {
    if (hasEnded) {
      return DefaultRead.OPTIONS;
    }
    refuseIfWritten(key);
    return note(key);
  }

  private void refuseIfWritten(byte[] key) {
    if (run.partFor(key).hasWritten(key)) {
      throw new MissedWriteException(key);
    }
  }

  private ReadOptions note(byte[] key) {
    OpenTransaction part = run.partFor(key);
    part.noteStoreRead(key);
    hasKeys = true;
    return isPinned ? ReadOptions.at(part.snapshotTs()) : DefaultRead.OPTIONS;
  }

  /* A listing through an index fetches its values by key. */
  private synchronized void readInListing(List<byte[]> keys, long timestamp) {
    for (byte[] key : keys) {
      Listing listing = listingOf(KeyRange.only(key), timestamp);
      if (listing != null && !hasEnded) {
        var _ = listing.followsWrites() && isInBodysThread() ? read(key) : note(key);
      }
    }
  }

  private boolean isInBodysThread() {
    return Thread.currentThread() == bodysThread;
  }

  private synchronized @Nullable Scan scan(KeyRange range, boolean reverse, ReadOptions options) {
    if (hasEnded) {
      return null;
    }
    boolean followsWrites = true;
    if (options instanceof ReadOptions.At at) {
      Listing listing = listingOf(range, at.timestamp());
      if (listing == null) {
        return null;
      }
      followsWrites = listing.followsWrites() && isInBodysThread();
    }
    Scan scan =
        new Scan(
            range,
            reverse,
            ReadKind.of(options) == ReadKind.DEFAULT ? optionsFor(range) : options,
            followsWrites ? firstWritten(range, reverse) : null);
    scans.add(scan.progress);
    // No key of a map begins with FF.
    run.listed.add(RangeSet.startOf(range), requireNonNullElse(range.end(), new byte[] {-1}));
    return scan;
  }

  private @Nullable Listing listingOf(KeyRange range, long timestamp) {
    return listings.stream()
        .filter(
            one -> one.timestamp() == timestamp && one.range().intersection(range).equals(range))
        .findFirst()
        .orElse(null);
  }

  private byte @Nullable [] firstWritten(KeyRange range, boolean reverse) {
    return run.partsFor(range).entrySet().stream()
        .flatMap(piece -> piece.getValue().firstWritten(piece.getKey(), reverse).stream())
        .min(order(reverse))
        .orElse(null);
  }

  private static Comparator<byte[]> order(boolean reverse) {
    return reverse ? (a, b) -> Arrays.compareUnsigned(b, a) : Arrays::compareUnsigned;
  }

  private ReadOptions optionsFor(KeyRange range) {
    long[] snapshots =
        run.partsFor(range).values().stream()
            .mapToLong(OpenTransaction::snapshotTs)
            .distinct()
            .toArray();
    if (!isPinned) {
      return DefaultRead.OPTIONS;
    } else if (snapshots.length == 1) {
      return ReadOptions.at(snapshots[0]);
    }
    var _ = run.readTimestamp(); // the body will run again, at one timestamp of all groups
    return DefaultRead.OPTIONS;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  boolean isEmpty() {
    return !hasKeys && scans.isEmpty();
  }

  /** The body has ended, so it cannot depend on what its scans find from now on. */
  synchronized void end() {
    hasEnded = true;
    for (ScanProgress scan : scans) {
      for (ReadRanges.Range passed : scan.passed()) {
        run.partsFor(passed.keys())
            .forEach((keys, part) ->
                part.noteStoreRead(new ReadRanges.Range(keys, passed.count(), passed.scan())));
      }
    }
  }

  /** One read of a range, which reports here what it finds before the body can see that. */
  public final class Scan {

    private final KeyRange range;
    private final ScanProgress progress;
    private final ReadOptions options;
    private final Comparator<byte[]> order;

    /** The first own write on the scan's way; null if there is none. */
    private final byte @Nullable [] written;

    private Scan(KeyRange range, boolean reverse, ReadOptions options, byte @Nullable [] written) {
      this.range = range;
      this.order = order(reverse);
      this.written = written;
      this.progress = new ScanProgress(range, range, reverse);
      this.options = options;
    }

    /** The options to read with. */
    public ReadOptions options() {
      return options;
    }

    /** Reads within the range at this timestamp are further pages, and are checked too. */
    public long continuesAt(long timestamp) {
      listings.addFirst(new Listing(range, timestamp, written != null));
      return timestamp;
    }

    /** Notes the result of a scan for up to {@code limit} entries. */
    public void found(List<KeyValue> entries, int limit) {
      entries.forEach(entry -> pass(entry.key().clone()));
      if (entries.size() < limit) {
        complete();
      }
    }

    void pass(byte[] key) {
      if (written != null && order.compare(key, written) >= 0) {
        throw new MissedWriteException(written);
      }
      progress.pass(key);
    }

    void complete() {
      if (written != null) {
        throw new MissedWriteException(written);
      }
      progress.complete();
    }

    /** Notes that all keys of the range were counted. */
    public void counted(int keys) {
      complete();
      progress.passAll(keys);
    }

    /** Notes the keys of a cursor as it moves. */
    public MvccCursor following(MvccCursor cursor) {
      return new CheckedCursor(cursor, this);
    }
  }
}
