// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ScanPage;
import io.kvorum.api.ScanToken;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.raft.internal.client.Routing.Piece;
import io.kvorum.raft.internal.client.group.GroupReads.Scan;
import io.kvorum.raft.internal.client.group.GroupReads.Scanned;
import io.kvorum.raft.internal.client.txn.StoreReads;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/** The scans and cursors of a {@link KvClient}, over one group or several. */
record RangeCalls(KvClient client, Router router, CallThreads threads) {
  private static final byte[] NO_BYTES = {};

  MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options, Deadline deadline) {
    return router.read(
        options,
        deadline,
        routing -> {
          List<Piece> pieces = routing.pieces(range, options);
          if (pieces.size() == 1) {
            return pieces.get(0).reads().openCursor(range, reverse, options, deadline);
          }
          long ts = client.timestampOf(range, options, deadline);
          return new ChainedCursor(
              ts,
              inOrder(routing, range, reverse, ts),
              piece ->
                  piece.reads().openCursor(piece.keys(), reverse, ReadOptions.at(ts), deadline));
        });
  }

  Scanned read(KeyRange range, boolean reverse, int limit, ReadOptions options, Kind kind) {
    Deadline deadline = client.check(range, options);
    StoreReads.Scan checked = StoreReads.ofRange(router.storeId(), range, reverse, options);
    return checked == null
        ? read(range, reverse, limit, options, kind, deadline)
        : noted(
            checked, read(range, reverse, limit, checked.options(), kind, deadline), limit, kind);
  }

  /* Where one group holds the whole range, it answers alone. */
  private Scanned read(
      KeyRange range,
      boolean reverse,
      int limit,
      ReadOptions options,
      Kind kind,
      Deadline deadline) {
    return router.read(
        options,
        deadline,
        routing -> {
          List<Piece> pieces = routing.pieces(range, options);
          if (pieces.size() == 1) {
            return pieces
                .get(0)
                .reads()
                .scan(new Scan(range, reverse, limit, kind == Kind.PAGE), options, deadline);
          } else if (kind == Kind.PAGE || options instanceof ReadOptions.At) {
            long ts = client.timestampOf(range, options, deadline);
            return new Scanned(
                scan(inOrder(routing, range, reverse, ts), reverse, limit, key -> ts, deadline),
                ts);
          }
          ToLongFunction<byte[]> moment = routing.snapshotOf(List.of(range), options, deadline);
          return new Scanned(scan(inOrder(pieces, reverse), reverse, limit, moment, deadline), 0);
        });
  }

  private static Scanned noted(StoreReads.Scan checked, Scanned found, int limit, Kind kind) {
    checked.found(found.entries(), limit);
    if (kind == Kind.PAGE) {
      checked.continuesAt(found.timestamp());
    }
    return found;
  }

  /** A page needs one timestamp of all its groups, for its token. A list reports no timestamp. */
  enum Kind {
    LIST,
    PAGE
  }

  private static List<KeyValue> scan(
      List<Piece> pieces,
      boolean reverse,
      int limit,
      ToLongFunction<byte[]> moment,
      Deadline deadline) {
    List<KeyValue> found = new ArrayList<>();
    for (Piece piece : pieces) {
      int left = limit - found.size();
      if (left > 0) {
        byte[] start = piece.keys().start();
        ReadOptions at = ReadOptions.at(moment.applyAsLong(start == null ? NO_BYTES : start));
        found.addAll(
            piece
                .reads()
                .scan(new Scan(piece.keys(), reverse, left, false), at, deadline)
                .entries());
      }
    }
    return found;
  }

  CompletableFuture<Scanned> readAsync(
      KeyRange range, boolean reverse, int limit, ReadOptions options, Kind kind) {
    Deadline deadline = client.check(range, options);
    StoreReads.Scan checked = StoreReads.ofRange(router.storeId(), range, reverse, options);
    return checked == null
        ? readAsync(range, reverse, limit, options, kind, deadline)
        : readAsync(range, reverse, limit, checked.options(), kind, deadline)
            .thenApply(found -> noted(checked, found, limit, kind));
  }

  /* A read over several groups waits for them, which no reader's thread may do. */
  private CompletableFuture<Scanned> readAsync(
      KeyRange range,
      boolean reverse,
      int limit,
      ReadOptions options,
      Kind kind,
      Deadline deadline) {
    return router.readAsync(
        options,
        deadline,
        routing -> {
          List<Piece> pieces = routing.pieces(range, options);
          return pieces.size() == 1
              ? pieces
                  .get(0)
                  .reads()
                  .scanAsync(new Scan(range, reverse, limit, kind == Kind.PAGE), options, deadline)
              : CompletableFuture.supplyAsync(
                  () -> read(range, reverse, limit, options, kind, deadline), threads.background());
        });
  }

  private static List<Piece> inOrder(Routing routing, KeyRange range, boolean reverse, long ts) {
    return inOrder(routing.pieces(range, ReadOptions.at(ts)), reverse);
  }

  private static List<Piece> inOrder(List<Piece> rising, boolean reverse) {
    List<Piece> pieces = new ArrayList<>(rising);
    if (reverse) {
      Collections.reverse(pieces);
    }
    return pieces;
  }

  /* The entry after a page shows whether there is another page. */
  static int oneMore(int limit) {
    if (limit < 1 || limit == Integer.MAX_VALUE) {
      throw new InvalidArgumentException(
          "a page's limit is " + limit + ", but must be between 1 and " + (Integer.MAX_VALUE - 1));
    }
    return limit + 1;
  }

  static ScanPage page(Scanned scanned, KeyRange range, boolean reverse, int limit) {
    List<KeyValue> found = scanned.entries();
    if (found.size() <= limit) {
      return new ScanPage(found, Optional.empty());
    }
    KeyRange rest = Ranges.after(range, found.get(limit - 1).key(), reverse);
    return new ScanPage(
        found.subList(0, limit), Optional.of(new ScanToken(rest, scanned.timestamp(), reverse)));
  }
}
